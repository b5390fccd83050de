//go:build unix

package runner

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/sentinel"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// sentinels is the state of a run's signal sentinels: idle processes that reveal which signals a process
// group receives. They are used to detect Ctrl-C, Ctrl-Z, background terminal access and the stop of a
// systemd unit.
type sentinels struct {
	observeAt time.Time          // when to call maintainSentinel; zero if not scheduled
	typed     syscall.Signal     // the last keyboard signal that reached only the job
	keysKnown bool               // keyboardSignal is reliable: a sentinel that can tell keypresses from kill has seen every keyboard signal
	own       *sentinel.Sentinel // in this program's group, to distinguish Ctrl-C from 'kill -INT'
}

// isObservedFromStart reports whether the job's process group has a sentinel before the command starts. A
// worker's job gets one only when it needs the terminal.
func (r *run) isObservedFromStart() bool {
	return r.tty.isGiven() || (r.tty != nil && !r.IgnoreSignals)
}

// scheduleSentinel schedules maintainSentinel for a new job. The delay lets short jobs exit without the cost
// of starting a sentinel. Nothing is scheduled under a low process limit, where a sentinel could prevent a
// job from starting.
func (r *run) scheduleSentinel() {
	const shortJob, shortItem = 10 * time.Millisecond, 100 * time.Millisecond
	switch {
	case hasLowProcessLimit():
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

// maintainSentinel asks the supervisor for the sentinel that scheduleSentinel postponed, once it is due and
// needed.
func (r *run) maintainSentinel() {
	if r.nextSentinelCheck() > 0 {
		return
	}
	r.observeAt = time.Time{}
	switch {
	case !r.IgnoreSignals:
		r.request(watchdog.Request{Kind: watchdog.ObserveUnit})
	case watchdog.StopsForTerminal(r.mainPID): // terminal access would stop the main process, which its parent can see without a sentinel
		r.observeAt = time.Now().Add(watchdogWakeInterval)
	default: // a wrapper such as su does not stop when its child accesses the terminal
		r.observe()
		r.continuedAt = watchdog.Now() // makes maintainTerminal resume a child that has already stopped, so that the sentinel sees it retry
	}
}

// observe makes sure that the command's current process group has a sentinel.
func (r *run) observe() { r.request(watchdog.Request{Kind: watchdog.ObserveTerminal}) }

// observeOwnGroup starts a sentinel in this program's process group if keyboard signals go to that group.
func (r *run) observeOwnGroup() {
	if r.isObservedFromStart() && !r.tty.isGiven() {
		r.own, _ = sentinel.Start(sentinel.Options{Group: unix.Getpgrp()}) // if this fails, Ctrl-C is detected only if it kills the command
	}
}

// finishOwnSentinel stops the sentinel in this program's process group and returns the signal that it
// received, or 0.
func (r *run) finishOwnSentinel() syscall.Signal {
	own := r.own
	r.own = nil
	return own.Finish()
}

// noteForeground records that group is the terminal's foreground group. If it is not the job's initial group,
// the sentinel may miss keyboard signals.
func (r *run) noteForeground(group int) { r.keysKnown = r.keysKnown && group == r.group }

// timeoutExitCode is the exit code of timeout(1) when the time is up. timeout can send SIGINT to its own
// process group, which must not be mistaken for Ctrl-C.
const codeTimeout = 124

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
		o.Typed = !o.Forwarded && (r.typed == o.Signal || (r.tty.isGiven() && !r.keysKnown))
	case isKeySignal(shared):
		o.Caught = shared
	case r.typed != 0 && (r.keysKnown || o.Code != codeTimeout):
		o.Caught, o.CaughtAlone = r.typed, true
	}
}

// propagateKeySignal sends the keyboard signal that made a parallel command fail to this program's process
// group. With IgnoreSignals, Run's caller handles signals, but it did not receive this signal.
func (r *run) propagateKeySignal() {
	switch o := r.outcome; {
	case !r.IgnoreSignals:
	case o.Typed:
		sentinel.RelayKey(o.Signal)
	case o.CaughtAlone:
		sentinel.RelayKey(o.Caught)
	}
}
