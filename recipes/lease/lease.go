package lease

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
)

// The reasons for the loss of a lease. Test for them with errors.Is. An expired session is
// [ops.ErrSessionExpired].
var (
	// ErrDeleted means that another client has deleted the znode.
	ErrDeleted = errors.New("somebody has deleted its znode") // scripts compare it
	// ErrSilent means that no quorum has confirmed the session for so long that it may expire soon.
	ErrSilent = errors.New("no quorum of the servers has confirmed the session for too long")
)

// DefaultGrace is the time that a command gets to end by itself when the lease is lost.
const DefaultGrace = leasetime.Grace

// session is what a lease needs of an [ops.Conn]. Tests on simulated time have another.
type session interface {
	SessionTimeout() time.Duration
	Elapsed() time.Duration
	SuspectAfter() time.Duration
	Steady() bool
	ConfirmIn() time.Duration
	Confirm(ctx context.Context, nodes ...string) error
	Connected() bool
	Changed() <-chan struct{}
	Cut()
	Lost() <-chan struct{}
	Err() error
}

// Lease watches ephemeral znodes of a session. Several goroutines may use it.
type Lease struct {
	c             session
	heart         *heartbeat
	nodes         []string
	usableTimeout time.Duration // the part of the session timeout that may be used
	grace         atomic.Int64  // the requested time between the loss of the lease and end, in nanoseconds

	stop  context.CancelFunc
	ended <-chan struct{} // closed by Stop, and after the loss
	wg    sync.WaitGroup
	lost  chan struct{}

	mu      sync.Mutex
	err     error
	certain bool // silent servers end the lease
	stopped bool // a heartbeat that is under way must not end the lease
	waiters int  // calls of Ready that are under way
	ready   bool // Ready has succeeded, so a command may be running
}

// Keep watches a znode of c's session, and optionally more, until Stop or the loss of the lease. Call
// [Lease.Ready] before the work starts.
//
// grace is the time between the loss of the lease and its end; 0 is DefaultGrace. It is shorter for a short
// session timeout. The last tenth of the timeout, at least a second, is never used, because clocks differ and
// processes need time to end.
func Keep(c *ops.Conn, node string, grace time.Duration, more ...string) *Lease {
	return keep(c, grace, append([]string{node}, more...))
}

func keep(c session, grace time.Duration, nodes []string) *Lease {
	ctx, stop := context.WithCancel(context.Background())
	l := &Lease{c: c, nodes: nodes, usableTimeout: leasetime.Budget{Timeout: c.SessionTimeout()}.End(), stop: stop, ended: ctx.Done(), lost: make(chan struct{})}
	l.SetGrace(grace)
	l.heart = join(l)
	l.wg.Go(func() { // ends with Stop, or when the lease is lost
		defer l.heart.leave(l)
		l.watchDeadline(ctx)
	})
	return l
}

// Node returns the path of the znode, the first if there are several.
func (l *Lease) Node() string { return l.nodes[0] }

// Nodes returns the paths of all znodes.
func (l *Lease) Nodes() []string { return slices.Clone(l.nodes) }

// Conn returns the session of the znode.
func (l *Lease) Conn() *ops.Conn {
	c, _ := l.c.(*ops.Conn)
	return c
}

// SetGrace changes how long before Deadline the lease counts as lost, see [Keep].
func (l *Lease) SetGrace(grace time.Duration) {
	if grace <= 0 {
		grace = DefaultGrace
	}
	l.grace.Store(int64(grace))
}

// Grace returns how long before Deadline the lease counts as lost.
func (l *Lease) Grace() time.Duration {
	return max(min(time.Duration(l.grace.Load()), l.usableTimeout-l.c.SuspectAfter()), 0)
}

// lossThreshold returns the part of the session timeout after which the lease counts as lost.
func (l *Lease) lossThreshold() time.Duration { return l.usableTimeout - l.Grace() }

// Lost is closed when the lease is lost: the session has ended, the znode is deleted, or the session
// may expire soon. It stays open after Stop. A lost lease stays lost, even if the znode still exists.
func (l *Lease) Lost() <-chan struct{} { return l.lost }

// Err returns the reason of the loss, or nil.
func (l *Lease) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Deadline returns the time until which the znode certainly exists if the servers receive nothing
// more from the session. It moves with every acknowledged write. Another client may delete the znode
// earlier.
func (l *Lease) Deadline() time.Time { return time.Now().Add(l.usableTimeout - l.c.Elapsed()) }

// Ready waits until the lease has the margin of a steady holder, so that a command that starts now survives
// what a running one does. On healthy servers that takes at most one write, however long the session was
// idle. After an outage it takes up to a quarter of the session timeout, or half with observers.
//
// The error is the cause of ctx or the reason of the loss. Silent servers do not end a lease during its first
// Ready.
func (l *Lease) Ready(ctx context.Context) error {
	l.addWaiters(1)
	defer l.addWaiters(-1)
	for {
		beat := l.heart.nextBeat()
		if done, err := l.tryReady(); done {
			return err
		}
		select {
		case <-beat:
		case <-l.ended:
			return cmp.Or(l.Err(), context.Canceled)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (l *Lease) addWaiters(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiters += n
}

// tryReady reports whether Ready can return, and with which error.
func (l *Lease) tryReady() (done bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	steady := l.steady()
	l.ready = l.ready || steady
	l.certain = l.ready
	return steady || l.err != nil, l.err
}

// steady asks the session itself, since watchDeadline may not yet have seen its end.
func (l *Lease) steady() bool {
	return l.c.Err() == nil && l.c.Steady() && l.c.Elapsed() < l.lossThreshold()
}

// Stop ends the lease. It leaves the znode and the session alone.
func (l *Lease) Stop() {
	l.mu.Lock()
	l.stopped = true
	l.mu.Unlock()
	l.stop()
	l.wg.Wait()
}

// lose ends the lease. The first reason stays.
func (l *Lease) lose(why error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil && !l.stopped {
		l.err = why
		close(l.lost)
		l.stop()
	}
}

// maxPoll is the limit for the time between two checks of the clock: a timer does not run while the
// machine sleeps.
const maxPoll = 250 * time.Millisecond

// timeLeft returns how long silent servers do not end the lease. They do not end one that was never steady.
func (l *Lease) timeLeft() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.certain = l.certain || (l.waiters == 0 && l.steady()) // a waiting Ready may not have seen it steady
	if !l.certain {
		return maxPoll
	}
	return l.lossThreshold() - l.c.Elapsed()
}

// watchDeadline ends the lease when the session has ended, or may expire soon.
func (l *Lease) watchDeadline(ctx context.Context) {
	for {
		left := l.timeLeft()
		if left <= 0 {
			l.lose(ErrSilent)
			return
		}
		timer := time.NewTimer(min(left, maxPoll))
		select {
		case <-timer.C:
		case <-l.c.Lost():
			timer.Stop()
			l.lose(l.c.Err())
			return
		case <-ctx.Done():
			timer.Stop()
			return
		}
	}
}
