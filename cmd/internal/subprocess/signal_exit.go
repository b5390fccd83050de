package subprocess

import (
	"os"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/recipes/runner"
)

// SignalExit is a signal that this program re-raises after cleaning up. After a normal exit, a shell would
// assume that a keyboard signal was handled and continue its script. The zero value means a normal exit.
type SignalExit struct {
	Signal syscall.Signal
	Group  bool // only the job received the signal, so send it to this program's process group too
}

// UnfinishedError means that a signal has left the rest of a batch or a script undone.
type UnfinishedError struct {
	SignalExit
	// Postponed means that the program has waited for its jobs, and must now re-raise the signal. Otherwise the
	// signal has cancelled the command, and [ExitForSignal] applies.
	Postponed bool
}

func (e UnfinishedError) Error() string { return e.Unwrap().Error() }

func (e UnfinishedError) Unwrap() error { return Signalled{e.Signal} }

// ExitForSignal returns how to exit after signal s interrupted this program.
func ExitForSignal(s syscall.Signal) SignalExit {
	if s != syscall.SIGINT && s != syscall.SIGQUIT {
		return SignalExit{}
	}
	return SignalExit{Signal: s}
}

// ExitForOutcome returns how to exit after a job finished with outcome o.
func ExitForOutcome(o runner.Outcome) SignalExit {
	switch {
	case o.Typed || o.Forwarded:
		return SignalExit{Signal: o.Signal, Group: o.Typed}
	case o.Caught != 0 && sharesTerminalWithCaller(): // otherwise the command's exit code is more useful
		return SignalExit{Signal: o.Caught, Group: o.CaughtAlone}
	}
	return SignalExit{}
}

// sharesTerminalWithCaller reports whether a keyboard signal is also meant for this program's caller. It is
// not if the terminal was created for this program, as by 'ssh -t' or 'docker run -t'.
func sharesTerminalWithCaller() bool { return input.SessionLeader() != os.Getpid() }

// Raise terminates this program with the signal. It returns only if no signal is set or the signal has no
// effect.
func (e SignalExit) Raise() {
	if e.Signal == 0 {
		return
	}
	if e.Group {
		signalOwnGroup(e.Signal)
	}
	ownprocess.Raise(e.Signal)
}

// KillSelf kills this process immediately. Its watchdog processes then terminate its jobs and close its
// sessions.
func KillSelf() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Kill() // a container's PID 1 cannot kill itself, and exits normally instead
	}
}
