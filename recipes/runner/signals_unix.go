//go:build unix

package runner

import (
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// handleSignals installs handlers for the signals that Run forwards. A signal that was ignored at startup, as under
// nohup, stays ignored here and in the command.
func (r *run) handleSignals() (stop func()) {
	if r.IgnoreSignals {
		return func() {}
	}

	r.signals, r.forwarded = make(chan os.Signal, 16), map[syscall.Signal]bool{}
	for _, s := range []os.Signal{
		syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1,
		syscall.SIGUSR2, syscall.SIGWINCH, syscall.SIGCONT, syscall.SIGTSTP,
	} {
		if !signal.Ignored(s) {
			signal.Notify(r.signals, s)
		}
	}
	forwardingRuns.Add(1)

	restore := func() {}
	if r.SuspendSignals != nil {
		restore = r.SuspendSignals()
	}

	return func() {
		restore()
		forwardingRuns.Add(-1)
		signal.Stop(r.signals)
	}
}

// forwardPending forwards the signals that are queued in r.signals.
func (r *run) forwardPending() {
	for range len(r.signals) {
		if s, ok := (<-r.signals).(syscall.Signal); ok {
			r.forwardSignal(s)
		}
	}
}

// forwardSignal forwards a signal that this program received to the job.
func (r *run) forwardSignal(s syscall.Signal) {
	switch s {
	case syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2:
		if r.SignalCommandOnly && !r.isHangup(s) {
			r.sendRequest(watchdog.Request{Kind: watchdog.ForwardToMain, Signal: s})
			return
		}
	case syscall.SIGTSTP:
		r.suspendWithJob()
		return
	case syscall.SIGCONT:
		if r.returnTerminalToJob(); r.isPaused() { // this program may be in the foreground again
			return
		}
		r.jobWaitsSince = time.Time{} // once resumed, the job requests the terminal again
	}

	r.signal(s)
	r.forwarded[s] = true

	// For SIGHUP, the supervisor decides whether the signal only caused a reload.
	if shutdown.IsTermination(s) && (s != syscall.SIGHUP || r.mainExited) {
		r.interrupt(s)
	}
}

// isHangup reports whether s announces the loss of the terminal, rather than requesting a reload.
func (r *run) isHangup(s syscall.Signal) bool {
	return s == syscall.SIGHUP && r.tty != nil && !ownprocess.HasTerminal()
}

func (r *run) signal(s syscall.Signal) {
	r.sendRequest(watchdog.Request{Kind: watchdog.Forward, Signal: s})
}

func (r *run) interrupt(s syscall.Signal) {
	r.wasInterrupted = true
	r.excuseChecks(s)
	if r.Interrupted != nil {
		r.Interrupted(s)
	}
}
