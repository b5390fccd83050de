//go:build unix

package runner

import (
	"errors"
	"syscall"
	"time"
)

// errDoubt ends a command with [SuspendTerm].
var errDoubt = errors.New("no quorum of the servers has confirmed the session for half of its timeout or more")

// maySuspend reports whether the command depends on a confirmed session. A lease without a deadline sends no
// heartbeat, so its session is never confirmed.
func (r *run) maySuspend() bool { return r.session != nil && r.lost == nil && !r.last().IsZero() }

// nextCheck returns the time until suspend must be called again.
func (r *run) nextCheck() time.Duration {
	if !r.maySuspend() {
		return time.Hour
	}
	c := r.session.Conn()
	if left := c.DoubtAfter() - c.Elapsed(); left > 0 && !r.suspended {
		return left
	}
	return slowPoll
}

// suspend applies OnSuspend when the session has not been confirmed for too long, and undoes it when
// the session is confirmed again.
func (r *run) suspend() {
	if !r.maySuspend() || r.status != nil {
		return
	}
	c := r.session.Conn()
	now := c.Elapsed() >= c.DoubtAfter()
	if now == r.suspended {
		return
	}
	if r.suspended = now; !now {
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
		r.lose(errDoubt)
	}
}

// notify sends an event of the lease.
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
	r.speaker.say(func() { r.Notify(e) })
}
