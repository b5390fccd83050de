//go:build unix

package runner

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// forwarded returns the signals that Run passes on to the group. A signal that this program was
// started to ignore (nohup) stays ignored, here and in the command.
func forwarded() []os.Signal {
	var list []os.Signal
	for _, s := range []os.Signal{
		syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1,
		syscall.SIGUSR2, syscall.SIGWINCH, syscall.SIGCONT, syscall.SIGTSTP,
	} {
		if !signal.Ignored(s) {
			list = append(list, s)
		}
	}
	return list
}

// ends reports whether s asks a program to end.
func ends(s syscall.Signal) bool {
	switch s {
	case syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT:
		return true
	}
	return false
}

// last returns the time at which the group is killed unless the lease is confirmed; zero is never.
func (r *run) last() time.Time {
	if r.lease == nil {
		return time.Time{}
	}
	end := r.lease.Deadline()
	if end.IsZero() {
		return end
	}
	return end.Add(-killMargin)
}

// act does everything that is due.
func (r *run) act() {
	now := time.Now()
	if r.guardActed() {
		r.lose(ErrUnconfirmed)
	}
	if !r.refresh.IsZero() && !now.Before(r.refresh) {
		r.inform()
	}
	if r.needsTerminal && r.tty.give(r.group) { // there is no event for a shell that puts this program in the foreground
		r.needsTerminal = false
		r.signal(syscall.SIGCONT)
	}
	r.suspend()
	if r.mayStick() && stuck(r.group) {
		r.goOn()
	}
	if r.stage == killing {
		_ = syscall.Kill(-r.group, syscall.SIGKILL) // repeated, because the group may have new processes
		return
	}
	if last := r.last(); !last.IsZero() && !now.Before(last) {
		r.lose(ErrUnconfirmed)
		r.kill()
		return
	}
	switch {
	case r.stage == leaving && !now.Before(r.leaveBy) && !r.groupGone():
		r.endLeftovers()
	case r.stage == ending && !now.Before(r.killAt):
		r.kill()
	}
}

// lose ends the group because the lease is lost.
func (r *run) lose(why error) {
	if r.lost == nil {
		r.tell("%v: stopping the command", cmp.Or(why, errNoReason))
	}
	r.noteLoss(why)
	r.mustEnd = all
	r.end(r.Grace)
}

var errNoReason = errors.New("lost")

// noteLoss records the first reason for the loss of the lease.
func (r *run) noteLoss(why error) {
	if r.lost == nil {
		r.lost = cmp.Or(why, errNoReason)
		r.notify(EventLost, r.lost)
	}
}

// end sends SIGTERM to the processes that must end, and sets the time of SIGKILL. A second call
// can make that time earlier, not later.
func (r *run) end(grace time.Duration) {
	if killAt := time.Now().Add(grace); r.stage < ending || killAt.Before(r.killAt) {
		r.killAt = killAt
	}
	r.stage = max(r.stage, ending)
	if r.termed < r.mustEnd {
		r.termed = r.mustEnd
		r.signal(syscall.SIGTERM)
	}
	r.inform()
}

func (r *run) kill() {
	r.stage = killing
	r.pause = 0
	r.signal(syscall.SIGKILL)
}

// forward passes a signal on to the group. The second SIGTERM or interrupt kills the group,
// because a command may ignore the first.
func (r *run) forward(s syscall.Signal) {
	switch s {
	case syscall.SIGTSTP:
		r.tell("not stopped: a stopped command would lose its lock")
		return
	case syscall.SIGCONT:
		r.needsTerminal = false
		r.tty.give(r.group) // this program may be in the foreground again
	case syscall.SIGTERM, syscall.SIGINT:
		if r.asked[s] {
			r.tell("second %v: killing the command", s)
			r.mustEnd = all
			r.kill()
			return
		}
		if r.asked == nil {
			r.asked = make(map[syscall.Signal]bool)
		}
		r.asked[s] = true
	}
	r.signal(s)
	switch {
	case s == syscall.SIGHUP && r.status == nil:
		r.hungUp = time.Now()
	case ends(s):
		r.interrupt(s)
	}
}

// reloadTime is how long a command must survive SIGHUP for that to count as a reload.
const reloadTime = time.Second

// interrupt notes that a signal ends the command.
func (r *run) interrupt(s syscall.Signal) {
	r.mustEnd = all
	if r.Interrupted != nil && r.status == nil {
		r.Interrupted(s)
	}
}

// changed handles the stop or the end of the first process.
func (r *run) changed(status syscall.WaitStatus) {
	if !status.Stopped() {
		if time.Since(r.hungUp) < reloadTime || (status.Signaled() && status.Signal() == syscall.SIGHUP) {
			r.interrupt(syscall.SIGHUP)
		}
		r.status = &status
		switch {
		case r.groupGone():
		case r.stage >= ending: // they have got SIGTERM already
			r.end(r.Leftovers)
		case r.mustEnd == all, r.Survivors == SurvivorsKill:
			r.endLeftovers()
		case r.Survivors == SurvivorsWait:
			r.tell("the command has ended, but processes of its group (%d) are running; waiting for them", r.group)
		default:
			r.stage, r.leaveBy = leaving, time.Now().Add(leaveTime)
		}
		return
	}
	switch status.StopSignal() {
	case syscall.SIGTSTP:
		r.goOn()
	case syscall.SIGTTIN, syscall.SIGTTOU: // it reads from or writes to the terminal in the background
		if r.tty.give(r.group) {
			r.signal(syscall.SIGCONT)
		} else {
			r.needsTerminal = r.tty != nil
			r.tell("the command is stopped: it wants the terminal, and this program runs in the background")
		}
	} // SIGSTOP: a user has stopped it
}

// endLeftovers ends the processes that the command has left in its group, because the lock cannot
// be released before they end.
func (r *run) endLeftovers() {
	r.tell("the command has ended, but processes of its group (%d) are running; ending them", r.group)
	r.end(r.Leftovers)
}

// goOn continues a command that the terminal has stopped.
func (r *run) goOn() {
	r.signal(syscall.SIGCONT)
	r.tell("continued: a stopped command would delay all waiters")
}

// mayStick reports whether the terminal can stop the command without an event: see stuck.
func (r *run) mayStick() bool {
	return r.tty != nil && r.tty.given && r.status == nil && !r.suspended
}

// signal sends s to the group, and to daemons if they must end, too. It ignores errors: gone finds
// out which processes are left.
func (r *run) signal(s syscall.Signal) {
	if r.mustEnd == all {
		r.signalAll(s, 0)
	} else {
		signalAwake(-r.group, s)
	}
}

// daemonsGone reports whether all daemons have ended or may continue. It is called after the group has
// ended.
func (r *run) daemonsGone() bool {
	if len(r.known) == 0 && !r.mayHaveDaemons() {
		return true
	}
	if r.stage == killing && r.mustEnd == all {
		return r.killRest()
	}
	left := r.living()
	if r.Survivors == SurvivorsKill {
		r.mustEnd = all
	}
	switch {
	case len(left) == 0:
		return true
	case slices.ContainsFunc(left, func(p relative) bool { return p.undecided }):
		return false
	case r.mustEnd == all:
		if r.termed < all {
			r.end(r.Leftovers)
		}
		return false
	case r.Survivors == SurvivorsLeave:
		return true
	case r.Survivors == SurvivorsWait:
		r.name("waiting for daemons that the command has started: %s", left)
		return false
	}
	r.name("still running after the command: %s", left)
	return true
}

// name tells the user once which daemons there are.
func (r *run) name(format string, left []relative) {
	if !r.named {
		r.named = true
		r.tell(format, names(left))
	}
}

// names returns the names and process ids for a message.
func names(all []relative) string {
	var b strings.Builder
	for i, p := range all {
		if i > 0 {
			b.WriteString(", ")
		}
		if i == 5 {
			fmt.Fprintf(&b, "and %d more", len(all)-i)
			break
		}
		fmt.Fprintf(&b, "%s (%d)", p.name, p.pid)
	}
	return b.String()
}
