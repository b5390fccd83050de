//go:build unix

package runner

import (
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// A terminal has one foreground group, and the job and this program are in two. A process that uses the terminal
// from the other one makes the kernel signal its whole group. The job's witness gets that signal for the job, and
// this program for its neighbours in a pipeline. So the terminal goes to whoever has asked last.

// turns is the state of the terminal between a job and the neighbours of this program.
type turns struct {
	jobWants        bool          // it has asked last, or has started in the foreground
	jobWaitsSince   time.Time     // it is stopped until this program is in the foreground
	neighbourWaits  bool          // so is a neighbour
	saidThatItWaits bool          // since the job last had the terminal
	continuedAt     time.Duration // by watchdog.Now: when the job's group last got SIGCONT
}

// leasedJobs counts the jobs of this program that have a lease. A stopped program would lose it.
var leasedJobs atomic.Int32

func (r *run) mayStop() bool { return r.JobControl && !r.IgnoreSignals && leasedJobs.Load() == 0 }

// handleWitnessed handles a signal that the job's group has got before the time at.
func (r *run) handleWitnessed(s syscall.Signal, at time.Duration) {
	switch {
	case s == syscall.SIGINT || s == syscall.SIGQUIT:
		r.recordKey(s)
	case at < r.continuedAt: // that stop is over
	case s == syscall.SIGTSTP:
		r.handleCtrlZ()
	case r.tty != nil:
		r.jobWants = true
		r.serveJob()
	default:
		r.sayThatJobWaits()
	}
}

// serveJob continues a job that has asked for the terminal, as soon as it can have that.
func (r *run) serveJob() {
	switch {
	case r.firstEnded:
	case r.giveTerminal() || r.tty.owner() == r.commandGroup():
		r.jobWaitsSince, r.saidThatItWaits = time.Time{}, false
		r.continueJob()
	default:
		if os.Getenv(EnvRun) != "" { // this program is part of a job, and asks as any other part would
			_ = syscall.Kill(0, syscall.SIGTTIN)
		}
		if r.jobWaitsSince.IsZero() {
			r.jobWaitsSince = time.Now()
		} else if time.Since(r.jobWaitsSince) >= slowPoll {
			r.sayThatJobWaits()
		}
	}
}

func (r *run) sayThatJobWaits() {
	if !r.saidThatItWaits {
		r.saidThatItWaits = true
		r.message("the command is stopped: it wants the terminal, and this program runs in the background")
	}
}

// serveNeighbour handles a request for the terminal, by s, from this program's group.
func (r *run) serveNeighbour(s syscall.Signal) {
	if r.tty.yield(r.group, r.first) {
		r.jobWants = false
		continueOwnGroup()
		return
	}
	r.neighbourWaits = true
	r.tty.letOwnWritePass(s)
}

func continueOwnGroup() { _ = syscall.Kill(0, syscall.SIGCONT) }

// stopWithJob handles SIGTSTP for this program, and returns when it continues.
func (r *run) stopWithJob() {
	if !r.mayStop() {
		continuePipeline()
		r.message("not stopped: a stopped command would lose its lock")
		return
	}
	r.signalGroup(syscall.SIGTSTP)
	r.takeTerminalBack()
	stopSelf()
	r.returnTerminal()
	r.continueJob()
}

// continuePipeline undoes Ctrl-Z for the other programs of this one's pipeline. They would block the job, and
// the shell shows no prompt while this program runs. If a calling script has stopped too, it does.
func continuePipeline() {
	if parents, err := unix.Getpgid(os.Getppid()); err == nil && parents != unix.Getpgrp() {
		continueOwnGroup()
	}
}

// handleCtrlZ handles a SIGTSTP that only the command's group has got.
func (r *run) handleCtrlZ() {
	switch {
	case !r.mayStop():
		r.continueJob()
		r.message("continued: a stopped command would delay all waiters")
	case r.tty.isGiven(): // the shell waits for all of this program's group to stop
		// An editor resets the terminal before it stops. A process that waits in vfork cannot stop at all.
		for end := time.Now().Add(slowPoll); !isStopped(r.first) && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		r.takeTerminalBack()
		_ = syscall.Kill(0, syscall.SIGTSTP)
	default: // somebody has stopped it on purpose
		r.continuedAt = 0
	}
}

// continueJob ends a stop by the terminal, but not that of [SuspendStop].
func (r *run) continueJob() {
	if !r.isPaused() {
		r.continuedAt = watchdog.Now()
		r.signalGroup(syscall.SIGCONT)
	}
}

// signalGroup signals the command's group as a terminal does, and at once. Through the supervisor, a stop
// and its end could overtake the user's next key.
func (r *run) signalGroup(s syscall.Signal) {
	if group := r.commandGroup(); group > 1 && !r.firstEnded {
		_ = syscall.Kill(-group, s) // it may have ended
	}
}

// returnTerminal gives the terminal back to the job after a stop of this program.
func (r *run) returnTerminal() {
	if r.jobWants {
		r.giveTerminal()
	}
}

// echoTime is how long after a stop by the terminal a wrapper may still stop itself because its child has, as su does.
const echoTime = time.Second

// nextTerminalCheck returns the time until maintainTerminal must be called. A command that changes its
// group does so at its start.
func (r *run) nextTerminalCheck(age time.Duration) time.Duration {
	if r.continuedAt > 0 {
		age = min(age, watchdog.Now()-r.continuedAt)
	}
	if r.neighbourWaits || (!r.firstEnded && (!r.jobWaitsSince.IsZero() || r.tty.isGiven() || r.wasJustContinued())) {
		return min(max(age/2, time.Millisecond), slowPoll)
	}
	return time.Hour
}

func (r *run) wasJustContinued() bool {
	return r.continuedAt > 0 && watchdog.Now()-r.continuedAt < echoTime
}

// maintainTerminal handles what causes no event. bash, for one, sends no SIGCONT with fg if this program runs.
func (r *run) maintainTerminal() {
	if r.neighbourWaits && r.tty.ours() {
		r.neighbourWaits = false
		continueOwnGroup()
	}
	switch {
	case r.firstEnded:
	case !r.jobWaitsSince.IsZero():
		r.serveJob()
	case r.tty.isGiven() && r.commandGroup() != r.group && r.tty.owner() == r.group:
		// The keys would reach nobody. timeout(1) leads a group of its own; after setsid(1), this
		// program must pass them on.
		r.observe()
		if r.tty.passOn(r.commandGroup()) {
			r.continueJob()
		} else {
			r.takeTerminalBack()
		}
	case r.wasJustContinued() && !r.isPaused():
		continueStopped(r.first, r.commandGroup())
	}
}

// commandGroup returns the process group of the first process.
func (r *run) commandGroup() int {
	if group, err := unix.Getpgid(r.first); err == nil && r.first > 0 {
		return group
	}
	return r.group
}

func (r *run) giveTerminal() bool {
	if r.firstEnded || !r.tty.give(r.commandGroup()) {
		return false
	}
	r.observe()
	return true
}

func (r *run) takeTerminalBack() { r.tty.takeBack(r.group, r.first) }

// leaveTerminal ends the job's use of the terminal. A neighbour may have asked for it at the last moment.
func (r *run) leaveTerminal() {
	shared := r.tty.isGiven() && !r.tty.givenAtStart
	r.takeTerminalBack()
	if (shared || r.neighbourWaits) && r.tty.ours() {
		r.neighbourWaits = false
		continueOwnGroup()
	}
}
