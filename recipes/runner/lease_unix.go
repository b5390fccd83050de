//go:build unix

package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

const (
	// killMargin is how long before the lease's deadline the job gets SIGKILL. The margin is needed because a
	// process dies only when the kernel next schedules it.
	killMargin = 100 * time.Millisecond
	// holderHeadStart delays the supervisor's own SIGTERM for an expiring lease. That lets this program
	// terminate the job first, which is preferable because only this program knows why the lease was lost.
	holderHeadStart  = 250 * time.Millisecond
	minRenewInterval = 20 * time.Millisecond
	slowPollInterval = 250 * time.Millisecond // polling interval for checks that are not time-critical
)

// sessionLease is a lease that belongs to a ZooKeeper session, which a watchdog can close.
type sessionLease interface {
	Lease
	// Conn returns the session on which the lease depends.
	Conn() *ops.Conn
	// Grace returns how long before Deadline the Lost channel is closed. With a short session timeout, it may
	// be less than the command's grace period.
	Grace() time.Duration
}

// awaitSafetyMargin waits until the lease has its full safety margin before the deadline. It returns at once if the
// lease has no Ready method.
func awaitSafetyMargin(ctx context.Context, lease Lease) error {
	l, ok := lease.(interface{ Ready(context.Context) error })
	if !ok {
		return nil
	}
	err := l.Ready(ctx)
	if err == nil || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w: %w", ErrNoLease, err)
}

// checkLease returns an error if the lease is lost, or expires too soon to kill a command in time.
func (r *run) checkLease() error {
	if r.lease == nil {
		return nil
	}

	select {
	case <-r.lease.Lost():
		return fmt.Errorf("%w: %w", ErrNoLease, r.lease.Err())
	default:
	}
	if end := r.deadline(); !end.IsZero() && time.Until(end) <= killMargin {
		return fmt.Errorf("%w: %w", ErrNoLease, ErrUnconfirmed)
	}
	return nil
}

func (r *run) deadline() time.Time {
	if r.lease == nil {
		return time.Time{}
	}
	return r.lease.Deadline()
}

// leaseDeadlines returns the times at which the supervisor sends SIGTERM and SIGKILL unless it receives new
// deadlines. It also sets r.renewAt, so that new deadlines are sent well before then.
func (r *run) leaseDeadlines() (times shutdown.Lease) {
	now, end := watchdog.Now(), r.deadline()
	if end.IsZero() {
		return times
	}

	times.Kill = max(now+time.Until(end)-killMargin, 1)
	times.Term = times.Kill
	if r.session != nil {
		times.Term = max(min(times.Kill, times.Kill-r.session.Grace()+holderHeadStart), 1)
	}

	next := times.Term
	if r.outcome.Lost {
		next = times.Kill
	}
	r.renewAt = time.Now().Add(max((next-now)/4, minRenewInterval))
	return times
}

// nextLeaseCheck returns the time until maintainLease must be called.
func (r *run) nextLeaseCheck() time.Duration {
	if r.renewAt.IsZero() {
		return time.Hour
	}

	wait := time.Until(r.renewAt)
	if !r.onSuspendApplies() {
		return wait
	}
	c := r.session.Conn()
	if left := c.SuspectAfter() - c.Elapsed(); !r.suspended {
		return min(wait, left)
	}
	return min(wait, slowPollInterval)
}

// maintainLease sends the supervisor new deadlines when they are due, and applies OnSuspend.
func (r *run) maintainLease() {
	if !r.renewAt.IsZero() && !time.Now().Before(r.renewAt) {
		r.sendRequest(watchdog.Request{Kind: watchdog.Renew, Lease: r.leaseDeadlines()})
	}
	if r.onSuspendApplies() {
		c := r.session.Conn()
		r.setSuspended(c.Elapsed() >= c.SuspectAfter())
	}
}

// onSuspendApplies reports whether OnSuspend applies to the job. It does not for a lease without a deadline, which
// sends no heartbeats and so is never confirmed.
func (r *run) onSuspendApplies() bool {
	return r.session != nil && !r.outcome.Lost && !r.deadline().IsZero()
}

// isPaused reports whether the job is stopped by [SuspendStop].
func (r *run) isPaused() bool { return r.suspended && r.OnSuspend == SuspendStop && !r.outcome.Lost }

// recordOverdue records whether the job may have outlived its lease. at is when the supervisor saw that the
// last process had exited, on the watchdog.Now clock.
func (r *run) recordOverdue(at time.Duration) {
	if end := r.deadline(); !end.IsZero() {
		unseen := r.watchdog == nil && r.outcome.Lost && r.orphans.lacksProcfs()
		r.outcome.Overdue = unseen || at > watchdog.Now()+time.Until(end)
	}
}

// errSessionSuspect is the reason given when [SuspendTerm] terminates a command.
var errSessionSuspect = errors.New("no quorum of the servers has confirmed the session for half of its timeout or more")

// setSuspended applies OnSuspend when the session has not been confirmed for too long, and undoes it when
// the session is confirmed again.
func (r *run) setSuspended(suspended bool) {
	if suspended == r.suspended {
		return
	}
	r.suspended = suspended

	if !suspended {
		r.notify(EventResumed, nil)
		if r.OnSuspend == SuspendStop {
			r.signal(syscall.SIGCONT)
		}
		return
	}

	r.notify(EventSuspended, nil)
	switch r.OnSuspend {
	case SuspendStop:
		r.signal(syscall.SIGSTOP)
	case SuspendTerm:
		r.handleLeaseLoss(errSessionSuspect)
	}
}

// maxExplanationWait is longer than the interval at which package lease checks its deadline.
const maxExplanationWait = 500 * time.Millisecond

// explainExpiry returns the reason why the supervisor has begun to terminate the job at the lease's deadline.
// After a pause of this process, that report can arrive just before the lease reports the cause.
func (r *run) explainExpiry() error {
	if r.session != nil {
		select {
		case <-r.lease.Lost():
			return fmt.Errorf("%w: %w", ErrUnconfirmed, r.lease.Err())
		case <-time.After(maxExplanationWait):
		}
	}
	return ErrUnconfirmed
}

var errLostWithoutReason = errors.New("lost")

// handleLeaseLoss terminates the job because the lease is lost.
func (r *run) handleLeaseLoss(why error) {
	r.sendRequest(watchdog.Request{Kind: watchdog.Terminate})
	if !r.outcome.Lost {
		r.message("%v: stopping the command", cmp.Or(why, errLostWithoutReason))
	}
	r.recordLoss(why)
}

// recordLoss records the first reason for the loss of the lease.
func (r *run) recordLoss(why error) {
	if r.outcome.Lost {
		return
	}

	r.outcome.Lost, r.outcome.LostErr = true, cmp.Or(why, errLostWithoutReason)
	if r.checks.unhealthy == nil { // otherwise the event has been sent
		r.notify(EventLost, r.outcome.LostErr)
	}
}

// notify passes a lease event to the Notify callback.
func (r *run) notify(what string, why error) {
	if r.Notify == nil || r.lease == nil {
		return
	}

	e := Event{Event: what}
	if l, ok := r.lease.(interface{ Path() string }); ok {
		e.Path = l.Path()
	}
	if l, ok := r.lease.(interface{ Node() string }); ok {
		e.Node = l.Node()
	}
	if l, ok := r.lease.(interface{ Fence() int64 }); ok {
		e.Fence = l.Fence()
	}
	if why != nil {
		e.Reason = why.Error()
	}

	r.notifier.enqueue(func() { r.Notify(e) })
}
