//go:build unix

package runner

import (
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// leasedJobs counts the jobs of this program that have a lease. A stopped program would lose it.
var leasedJobs atomic.Int32

func (r *run) mayStop() bool { return r.JobControl && !r.IgnoreSignals && leasedJobs.Load() == 0 }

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
	r.signalGroup(syscall.SIGCONT)
}

// continuePipeline undoes Ctrl-Z for the other programs of this one's pipeline. They would block the job, and
// the shell shows no prompt while this program runs. If a calling script has stopped too, it does.
func continuePipeline() {
	own := unix.Getpgrp()
	if parents, err := unix.Getpgid(os.Getppid()); err == nil && parents != own {
		_ = syscall.Kill(-own, syscall.SIGCONT) // the group exists
	}
}

// signalGroup signals the command's group as a terminal does, and at once. Through the supervisor, a stop
// and its end could overtake the user's next key.
func (r *run) signalGroup(s syscall.Signal) {
	if group := r.commandGroup(); group > 1 && !r.firstEnded {
		_ = syscall.Kill(-group, s) // it may have ended
	}
}

// returnTerminal gives the terminal to a command that has had it, or has asked for it.
func (r *run) returnTerminal() {
	if r.needsTerminal || (r.tty != nil && r.tty.wasGiven) {
		r.giveTerminal()
	}
	r.needsTerminal = false
}

// handleStop handles the stop of the first process. SIGSTOP comes from a user, or from [SuspendStop].
func (r *run) handleStop(by syscall.Signal) {
	switch {
	case by == syscall.SIGTSTP:
		if isStopped(r.first) { // otherwise it was stopped with this program, and both continue
			r.handleCtrlZ()
		}
	case by != syscall.SIGTTIN && by != syscall.SIGTTOU:
	case r.giveTerminal(): // it reads from or writes to the terminal in the background
		r.signal(syscall.SIGCONT)
	default:
		r.needsTerminal = r.tty != nil
		r.message("the command is stopped: it wants the terminal, and this program runs in the background")
	}
}

// handleCtrlZ handles a SIGTSTP that only the command's group has got.
func (r *run) handleCtrlZ() {
	switch {
	case !r.mayStop():
		r.signalGroup(syscall.SIGCONT)
		r.message("continued: a stopped command would delay all waiters")
	case r.tty.isGiven(): // the shell waits for all of this program's group to stop
		r.takeTerminalBack()
		_ = syscall.Kill(0, syscall.SIGTSTP)
	}
}

// nextTerminalCheck returns the time until maintainTerminal must be called. A command that changes its
// group does so at its start.
func (r *run) nextTerminalCheck(age time.Duration) time.Duration {
	if r.firstEnded || (!r.needsTerminal && !r.tty.isGiven()) {
		return time.Hour
	}
	return min(max(age/2, time.Millisecond), slowPoll)
}

// maintainTerminal handles what causes no event.
func (r *run) maintainTerminal() {
	switch {
	case r.firstEnded:
	case r.needsTerminal: // a shell may have put this program in the foreground
		if r.giveTerminal() {
			r.needsTerminal = false
			r.signal(syscall.SIGCONT)
		}
	case !r.tty.isGiven():
	case r.commandGroup() != r.group && r.tty.owner() == r.group:
		// The keys would reach nobody. timeout(1) leads a group of its own; after setsid(1), this
		// program must pass them on.
		if r.tty.passOn(r.commandGroup()) {
			r.signalGroup(syscall.SIGCONT)
		} else {
			r.takeTerminalBack()
		}
	case !r.suspended && stuckInVfork(r.first):
		r.handleCtrlZ()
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
	return r.tty != nil && !r.firstEnded && r.tty.give(r.commandGroup())
}

func (r *run) takeTerminalBack() { r.tty.takeBack(r.group, r.first) }
