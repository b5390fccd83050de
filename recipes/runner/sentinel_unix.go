//go:build unix

package runner

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// sentinels is the state of a run's signal sentinels: idle processes that reveal which signals a process
// group receives.
type sentinels struct {
	observeAt time.Time          // when to start the job's sentinel; zero if not scheduled
	typed     syscall.Signal     // the last keyboard signal that reached only the job
	own       *watchdog.Sentinel // in this program's group, to distinguish Ctrl-C from 'kill -INT'
}

// isObservedFromStart reports whether the job starts with a sentinel. For other jobs it is delayed, so short
// jobs avoid the extra process.
func (r *run) isObservedFromStart() bool { return r.tty != nil && !r.IgnoreSignals }

// scheduleSentinel decides when to start the sentinel of a new job. A worker's job needs one only if there is
// a terminal. None is scheduled under a low process limit, where it could displace a job.
func (r *run) scheduleSentinel() {
	const shortJob, shortItem = 10 * time.Millisecond, 100 * time.Millisecond
	switch {
	case r.isObservedFromStart(), hasLowProcessLimit():
	case !r.IgnoreSignals:
		r.observeAt = time.Now().Add(shortJob)
	case r.tty != nil:
		r.observeAt = time.Now().Add(shortItem)
	}
}

func (r *run) nextSentinelCheck() time.Duration {
	if r.observeAt.IsZero() {
		return time.Hour
	}
	return time.Until(r.observeAt)
}

func (r *run) maintainSentinel() {
	if r.tty != nil && r.watchdog != nil {
		r.continueSentinelForks()
	}
	if r.nextSentinelCheck() > 0 {
		return
	}
	r.observe()
	if r.tty != nil { // a job that has already stopped for the terminal requests it again when resumed
		r.continuedAt = watchdog.Now()
	}
}

// continueSentinelForks unblocks a watchdog that is stuck in vfork. A sentinel joins the job's process group
// before it calls exec, so the terminal can stop it before it can reveal the signal. The job, which may
// belong to another slot, requests the terminal again when it is resumed.
func (r *run) continueSentinelForks() {
	for _, fork := range stoppedSentinelForks(r.watchdog.pid) {
		switch {
		case r.isPaused():
			_ = syscall.Kill(fork.PID, syscall.SIGCONT) // it may have exited
		case fork.Group == r.commandGroup() && !r.mainExited:
			r.continueJob()
		default:
			_ = syscall.Kill(-fork.Group, syscall.SIGCONT) // as above
		}
	}
}

// observe makes sure that the command's current process group has a sentinel.
func (r *run) observe() {
	r.observeAt = time.Time{}
	r.request(watchdog.Request{Kind: watchdog.Observe})
}

// observeOwnGroup starts a sentinel in this program's process group if keyboard signals go to that group.
// Without it, a keyboard signal is detected only if it kills the command.
func (r *run) observeOwnGroup() {
	if r.isObservedFromStart() && !r.tty.isGiven() {
		_, _ = startChild(func() (pid int, err error) {
			if r.own, err = watchdog.StartSentinel(unix.Getpgrp(), nil); err != nil {
				return 0, err
			}
			return r.own.PID, nil
		})
	}
}

// finishOwnSentinel stops the sentinel in this program's process group and returns the signal that it
// received, or 0.
func (r *run) finishOwnSentinel() syscall.Signal {
	w := r.own
	if w == nil {
		return 0
	}
	r.own = nil
	defer forgetChild(w.PID)
	return w.Finish()
}

// recordKeySignal records a signal that the job's group received, if it may have come from the keyboard.
func (r *run) recordKeySignal(s syscall.Signal) {
	if r.tty.isGiven() && !r.forwarded[s] {
		r.typed = s
	}
}

func isKeySignal(s syscall.Signal) bool { return s == syscall.SIGINT || s == syscall.SIGQUIT }

// recordKeyOutcome records whether Ctrl-C or Ctrl-\ made the command fail. A command that succeeds is assumed
// to have handled the signal.
func (r *run) recordKeyOutcome() {
	o := &r.outcome
	shared := r.finishOwnSentinel()
	switch {
	case o.Code == 0:
	case isKeySignal(o.Signal):
		o.Forwarded = r.forwarded[o.Signal]
		o.Typed = !o.Forwarded && (r.tty.isGiven() || r.typed == o.Signal)
	case isKeySignal(shared):
		o.Caught = shared
	case r.typed != 0:
		o.Caught, o.CaughtAlone = r.typed, true
	}
}

// propagateKeySignal sends the keyboard signal that made a parallel command fail to this program's process
// group. With IgnoreSignals, Run's caller handles signals, but it did not receive this signal.
func (r *run) propagateKeySignal() {
	switch o := r.outcome; {
	case !r.IgnoreSignals:
	case o.Typed:
		_ = syscall.Kill(0, o.Signal) // the group exists
	case o.CaughtAlone:
		_ = syscall.Kill(0, o.Caught)
	}
}
