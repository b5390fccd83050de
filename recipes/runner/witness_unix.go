//go:build unix

package runner

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// witnesses is what a run knows of the signals that the job's group and its own have got.
type witnesses struct {
	observeAt time.Time         // when the job gets its witness, unless it has one
	typed     syscall.Signal    // the last key that only the job has got
	own       *watchdog.Witness // in this program's group: it tells a key from 'kill -INT'
}

// isObservedFromStart reports whether the job starts with a witness. Other jobs save the process if they are short.
func (r *run) isObservedFromStart() bool { return r.tty != nil && !r.IgnoreSignals }

// planWitness decides when a job that has just started gets its witness. That of a worker needs one only for the
// terminal. It must not take a place that a job could have.
func (r *run) planWitness() {
	const shortJob, shortItem = 10 * time.Millisecond, 100 * time.Millisecond
	switch {
	case r.isObservedFromStart(), hasFewProcesses():
	case !r.IgnoreSignals:
		r.observeAt = time.Now().Add(shortJob)
	case r.tty != nil:
		r.observeAt = time.Now().Add(shortItem)
	}
}

func (r *run) nextWitnessCheck() time.Duration {
	if r.observeAt.IsZero() {
		return time.Hour
	}
	return time.Until(r.observeAt)
}

func (r *run) maintainWitness() {
	if r.tty != nil && r.guard != nil {
		r.continueWitnessForks()
	}
	if r.nextWitnessCheck() > 0 {
		return
	}
	r.observe()
	if r.tty != nil { // what the job has asked so far, it asks again when it is continued
		r.continuedAt = watchdog.Now()
	}
}

// continueWitnessForks frees a guard that waits in vfork. A witness joins the job's group before its exec, so the
// terminal can stop it too early to show that. The job, which may be that of another slot, asks again when it is continued.
func (r *run) continueWitnessForks() {
	for _, fork := range stoppedWitnessForks(r.guard.pid) {
		switch {
		case r.isPaused():
			_ = syscall.Kill(fork.PID, syscall.SIGCONT) // it may have ended
		case fork.Group == r.commandGroup() && !r.firstEnded:
			r.continueJob()
		default:
			_ = syscall.Kill(-fork.Group, syscall.SIGCONT) // as above
		}
	}
}

// observe makes sure that the command's present group has a witness.
func (r *run) observe() {
	r.observeAt = time.Time{}
	r.request(watchdog.Request{Kind: watchdog.Observe})
}

// observeOwnGroup starts a witness beside this program, if the keys go there. Without it, a key counts only if the
// command dies of it.
func (r *run) observeOwnGroup() {
	if r.isObservedFromStart() && !r.tty.isGiven() {
		_, _ = startChild(func() (pid int, err error) {
			if r.own, err = watchdog.StartWitness(unix.Getpgrp(), nil); err != nil {
				return 0, err
			}
			return r.own.PID, nil
		})
	}
}

// finishOwnWitness returns the signal that this program's group has got, or 0.
func (r *run) finishOwnWitness() syscall.Signal {
	w := r.own
	if w == nil {
		return 0
	}
	r.own = nil
	defer forgetChild(w.PID)
	return w.Finish()
}

// recordKey records that the job's group has got s, if that may have come from the terminal.
func (r *run) recordKey(s syscall.Signal) {
	if r.tty.isGiven() && !r.forwarded[s] {
		r.typed = s
	}
}

func isKey(s syscall.Signal) bool { return s == syscall.SIGINT || s == syscall.SIGQUIT }

// recordKeys says in the outcome whether a key has made the command fail. One that succeeds has dealt with it.
func (r *run) recordKeys() {
	o := &r.outcome
	shared := r.finishOwnWitness()
	switch {
	case o.Code == 0:
	case isKey(o.Signal):
		o.Forwarded = r.forwarded[o.Signal]
		o.Typed = !o.Forwarded && (r.tty.isGiven() || r.typed == o.Signal)
	case isKey(shared):
		o.Caught = shared
	case r.typed != 0:
		o.Caught, o.CaughtAlone = r.typed, true
	}
}

// passKeyOn gives this program's group the key that has made a parallel command fail: its caller handles signals, and
// has not seen this one.
func (r *run) passKeyOn() {
	switch o := r.outcome; {
	case !r.IgnoreSignals:
	case o.Typed:
		_ = syscall.Kill(0, o.Signal) // the group exists
	case o.CaughtAlone:
		_ = syscall.Kill(0, o.Caught)
	}
}
