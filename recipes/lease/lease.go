package lease

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
)

// The reasons for the loss of a lease. Test for them with errors.Is. An expired session is
// [ops.ErrSessionExpired].
var (
	// ErrDeleted means that another client has deleted the znode.
	ErrDeleted = errors.New("somebody has deleted its znode") // scripts match this text
	// ErrSilent means that no quorum has confirmed the session for so long that it may expire soon.
	ErrSilent = errors.New("no quorum of the servers has confirmed the session for too long")
)

var errStopped = errtext.New(context.Canceled, "the lease has been given up")

// DefaultGrace is the default grace period: the time that a command has to shut down after its lease is lost.
const DefaultGrace = leasetime.DefaultGracePeriod

// session is the subset of [ops.Conn] that a lease uses. Tests with simulated time substitute a fake.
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

// Lease tracks how long a session's ephemeral znodes are guaranteed to exist. It is safe for concurrent use.
type Lease struct {
	conn          session
	heartbeat     *heartbeat
	nodes         []string
	usableTimeout time.Duration // the session timeout minus a safety margin; see Keep
	grace         atomic.Int64  // the requested grace period, in nanoseconds

	stop  context.CancelFunc
	ended <-chan struct{} // closed when the lease is stopped or lost
	wg    sync.WaitGroup
	lost  chan struct{}

	mu           sync.Mutex
	err          error
	canTimeOut   bool // missing acknowledgments can cause a loss; false until the lease first has its full margin
	stopped      bool // Stop was called, so an in-flight heartbeat must not report a loss
	readyWaiters int  // number of Ready calls in progress
	wasReady     bool // Ready has succeeded, so a command may be running
}

// Keep starts a lease on one or more ephemeral znodes of c's session, and renews it until Stop is called or
// the lease is lost. Call [Lease.Ready] before starting work.
//
// grace is how long before its deadline the lease is reported as lost; 0 means DefaultGrace. It is reduced if
// the session timeout is short. The last tenth of the session timeout, but at least a second, is reserved as
// a safety margin, because clocks drift and processes take time to exit.
func Keep(c *ops.Conn, node string, grace time.Duration, more ...string) *Lease {
	return startLease(c, grace, append([]string{node}, more...))
}

func startLease(c session, grace time.Duration, nodes []string) *Lease {
	ctx, stop := context.WithCancel(context.Background())
	l := &Lease{conn: c, nodes: nodes, usableTimeout: leasetime.Budget{Timeout: c.SessionTimeout()}.UsableTime(), stop: stop, ended: ctx.Done(), lost: make(chan struct{})}
	l.SetGrace(grace)
	l.heartbeat = joinHeartbeat(l)
	l.wg.Go(func() { // exits on Stop or when the lease is lost
		defer l.heartbeat.leave(l)
		l.watchDeadline(ctx)
	})
	return l
}

// Node returns the path of the znode, the first if there are several.
func (l *Lease) Node() string { return l.nodes[0] }

// Nodes returns the paths of all znodes.
func (l *Lease) Nodes() []string { return slices.Clone(l.nodes) }

// Conn returns the session that owns the znodes.
func (l *Lease) Conn() *ops.Conn {
	c, _ := l.conn.(*ops.Conn)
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
	return max(min(time.Duration(l.grace.Load()), l.usableTimeout-l.conn.SuspectAfter()), 0)
}

// lossThreshold returns the value of [ops.Conn.Elapsed] at which the lease counts as lost.
func (l *Lease) lossThreshold() time.Duration { return l.usableTimeout - l.Grace() }

// Lost is closed when the lease is lost: the session has ended, the znode is deleted, or the session
// may expire soon. It stays open after Stop. A lost lease stays lost, even if the znode still exists.
func (l *Lease) Lost() <-chan struct{} { return l.lost }

// Err returns the reason why the lease was lost, or nil.
func (l *Lease) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Deadline returns the time until which the session, and therefore the znode, is guaranteed not to expire
// even if the servers receive nothing more. It advances with every acknowledged write. Another client may
// still delete the znode earlier.
func (l *Lease) Deadline() time.Time { return time.Now().Add(l.usableTimeout - l.conn.Elapsed()) }

// Ready blocks until the lease has as much time left as it has in steady state, so that a command started now
// can survive the same outages as one that is already running. On healthy servers this takes at most one
// write, however long the session was idle. After an outage it takes up to a quarter of the session timeout,
// or half if the ensemble has observers.
//
// The error is the cause of ctx or the reason why the lease was lost. After Stop, Ready always fails.
// Unresponsive servers do not cause a loss during the first call to Ready.
func (l *Lease) Ready(ctx context.Context) error {
	l.addWaiters(1)
	defer l.addWaiters(-1)

	for {
		beat := l.heartbeat.nextBeat()
		if done, err := l.tryReady(); done {
			return err
		}
		select {
		case <-beat:
		case <-l.ended:
			return cmp.Or(l.Err(), errStopped)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (l *Lease) addWaiters(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.readyWaiters += n
}

// tryReady reports whether Ready can return, and with which error.
func (l *Lease) tryReady() (done bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.stopped { // the session may be healthy, but the znodes are no longer watched
		return true, cmp.Or(l.err, errStopped)
	}

	steady := l.hasFullMargin()
	l.wasReady = l.wasReady || steady
	l.canTimeOut = l.wasReady
	return steady || l.err != nil, l.err
}

// hasFullMargin reports whether the lease has as much time left as is normal with regular heartbeats and
// healthy servers. It queries the session directly, since watchDeadline may not have noticed an expiry yet.
func (l *Lease) hasFullMargin() bool {
	return l.conn.Err() == nil && l.conn.Steady() && l.conn.Elapsed() < l.lossThreshold()
}

// Stop stops renewing the lease. It neither deletes the znode nor closes the session.
func (l *Lease) Stop() {
	l.mu.Lock()
	l.stopped = true
	l.mu.Unlock()
	l.stop()
	l.wg.Wait()
}

// markLost marks the lease as lost. Only the first reason is kept.
func (l *Lease) markLost(why error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil && !l.stopped {
		l.err = why
		close(l.lost)
		l.stop()
	}
}

// maxPollInterval is the longest interval between clock checks. Polling is needed because timers do not run while the
// machine is suspended.
const maxPollInterval = 250 * time.Millisecond

// timeLeft returns the time until the lease is lost if the servers acknowledge nothing more. A lease that has
// never had its full margin cannot be lost in this way, so the result is then the polling interval.
func (l *Lease) timeLeft() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()

	// During a call to Ready, tryReady sets this flag instead.
	l.canTimeOut = l.canTimeOut || (l.readyWaiters == 0 && l.hasFullMargin())
	if !l.canTimeOut {
		return maxPollInterval
	}
	return l.lossThreshold() - l.conn.Elapsed()
}

// watchDeadline marks the lease as lost when the session has ended or may expire soon.
func (l *Lease) watchDeadline(ctx context.Context) {
	var paused time.Duration // time for which this process has not run since the last confirmation
	for {
		remaining := l.timeLeft()
		if remaining <= 0 {
			l.markLost(l.explain(ErrSilent, paused))
			return
		}

		before := l.conn.Elapsed()
		ended := false
		select {
		case <-time.After(min(remaining, maxPollInterval)):
		case <-l.conn.Lost():
			ended = true
		case <-ctx.Done():
			return
		}

		// Elapsed decreases when the servers confirm the session. A jump far beyond the polling interval means that
		// this process was paused.
		if step := l.conn.Elapsed() - before; step < 0 {
			paused = 0
		} else if step >= minPause {
			paused += step
		}

		if ended {
			l.markLost(l.explain(l.conn.Err(), paused))
			return
		}
	}
}

// minPause is the shortest delay of a clock check that counts as a pause of the process.
const minPause = 2 * time.Second

// explain adds the known causes to the reason for a loss.
func (l *Lease) explain(why error, paused time.Duration) error {
	c := l.Conn()
	mayHaveTimedOut := paused > 0 || errors.Is(why, ErrSilent)
	if c != nil && mayHaveTimedOut && c.SessionTimeout() < c.RequestedTimeout().Truncate(time.Millisecond) {
		why = fmt.Errorf("%w (the servers' maxSessionTimeout reduced the session timeout from %v to %v)", why, c.RequestedTimeout(), c.SessionTimeout())
	}
	if paused > 0 {
		why = fmt.Errorf("%w (this process or its host was paused for %v)", why, paused.Round(time.Second))
	}
	return why
}
