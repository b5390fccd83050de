package session

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// Stall decides when a process steps aside. A process is stalled if the servers answer, but it cannot do its
// duty. After one session timeout, it gives up whatever blocks other processes. Any success resets the clock,
// and outages do not count.
//
// The process normally keeps running, because the same fault may affect every host. Commands that block nobody,
// such as 'group join', 'watch' and 'mirror', never step aside. These do:
//
//   - A lock or semaphore waiter or an election standby, if its login is refused after a reconnect or it has lost
//     its permissions. It rejoins at the back of the line.
//   - A member of 'barrier run' whose command has not started, if its login is refused after a reconnect.
//   - A queue or pool worker, if the process limit lets no command start.
//   - An idle pool worker or 'pool shard' process, if it has lost its permissions.
//   - A pool's dispatcher, if assigning tasks keeps failing. It still runs tasks.
//   - A 'pool shard' process without a running job, if its command cannot start or its output pipe is closed.
//
// A process without permissions exits with code 77 instead if it has to stop a job, if its turn comes or its barrier
// opens, or if its wait for a lock, semaphore or election times out (even with -E). Other waits may report only the
// timeout. At the process limit, the Go runtime exits with code 2 if it cannot start a thread. A Go program that has
// lost its permissions does not step aside, because that would close the program's connection.
//
// The zero value is ready to use. It is not safe for concurrent use.
type Stall struct {
	elapsed     time.Duration
	lastFailure time.Time
	connection  <-chan struct{} // identifies the connection at the last failure
}

// Link is the part of *ops.Conn that a [Stall] needs.
type Link interface {
	SessionTimeout() time.Duration
	Connected() bool
	Changed() <-chan struct{}
}

// Reset records a success.
func (s *Stall) Reset() { *s = Stall{} }

// Backdate records a fault that only the periodic check of the watches has revealed. The fault began up to a
// minute earlier, so a part of that time counts.
func (s *Stall) Backdate(c Link) { s.elapsed = min(c.SessionTimeout(), time.Minute) / 3 }

// Fail records a failed attempt, and reports whether it is time to step aside.
func (s *Stall) Fail(c Link) bool {
	if connection := c.Changed(); connection != s.connection || !c.Connected() {
		s.connection, s.lastFailure = connection, time.Time{}
	}
	return s.FailUnconnected(c.SessionTimeout())
}

// FailUnconnected is like Fail for a refused login, which proves that a server answers but leaves no connection.
func (s *Stall) FailUnconnected(sessionTimeout time.Duration) bool {
	if !s.lastFailure.IsZero() {
		// A long interval between two failures may hide an outage or a pause of this process.
		s.elapsed += min(time.Since(s.lastFailure), sessionTimeout/3)
	}
	s.lastFailure = time.Now()
	return s.elapsed >= sessionTimeout
}

// ErrSteppedAside means that a stalled process has given up its session.
var ErrSteppedAside = errors.New("stepping aside for other processes until this is fixed")

// StalledError makes a [Loop] close the session, and restart the work only when the fault is over. No job may
// be running when the work returns it.
type StalledError[C any] struct {
	Err       error
	MayRejoin func(context.Context, C) bool // is polled on a session that holds nothing
}

func (e *StalledError[C]) Error() string   { return fmt.Sprintf("%v; %v", e.Err, ErrSteppedAside) }
func (e *StalledError[C]) Unwrap() []error { return []error{e.Err, ErrSteppedAside} }

// RejoinMessage tells the user that a process no longer stands aside.
const RejoinMessage = "rejoining after stepping aside"

// AwaitRepair polls isOver with a backoff until it returns true twice in a row, because a repair such as a
// recursive ACL change is not atomic. It returns false if ctx is done first.
func AwaitRepair(ctx context.Context, isOver func() bool) bool {
	const minPause, maxPause = time.Second, 4 * time.Second
	for pause := minPause; await.Sleep(ctx, await.Jitter(pause)); pause = min(2*pause, maxPause) {
		if isOver() && await.Sleep(ctx, minPause) && isOver() {
			return true
		}
	}
	return false
}

// standAside waits until the work may restart, if it has failed with a [StalledError].
func (l *Loop[C]) standAside(ctx context.Context, failure error) (err error) {
	stalled, ok := errors.AsType[*StalledError[C]](failure)
	if !ok {
		return nil
	}

	l.isAside = true
	defer func() { l.isAside = false }()
	isOver := AwaitRepair(ctx, func() bool {
		var conn C
		conn, err = l.Conn(ctx)
		return err != nil || stalled.MayRejoin(ctx, conn)
	})

	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded): // a timeout would wrongly blame other processes
		return stalled.Err
	case !isOver:
		return context.Cause(ctx)
	}
	return err
}

// blocking maps each open session that was passed to MarkBlocking to the number of its marks, an *atomic.Int64.
var blocking sync.Map

// MarkBlocking records that other processes may wait for the znodes of session c. Package ops ends such a
// session if the servers keep refusing its login. The mark lasts until unmark is called or the session ends.
func MarkBlocking(c interface{ AtEnd(func()) }) (unmark func()) {
	value, known := blocking.LoadOrStore(c, new(atomic.Int64))
	if !known {
		c.AtEnd(func() { blocking.Delete(c) })
	}
	marks, _ := value.(*atomic.Int64)
	marks.Add(1)
	return func() { marks.Add(-1) }
}

// IsBlocking reports whether c has a mark from [MarkBlocking].
func IsBlocking(c any) bool {
	value, _ := blocking.Load(c)
	marks, found := value.(*atomic.Int64)
	return found && marks.Load() > 0
}

type reportDenialKey struct{}

// ReportDenial returns a context whose watches fail with ops.ErrNoAuth within a minute if the session may no
// longer read their znode. Other watches wait until the ACL is repaired.
func ReportDenial(ctx context.Context) context.Context {
	return context.WithValue(ctx, reportDenialKey{}, true)
}

// ReportsDenial reports whether ctx is from [ReportDenial].
func ReportsDenial(ctx context.Context) bool { return ctx.Value(reportDenialKey{}) != nil }
