package holding

import (
	"errors"
	"syscall"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/recipes/runner"
)

// threadDumps tells, for one term, whether SIGQUIT asked for a thread dump or for a graceful shutdown.
//
// A later pass of the health check does not prove a dump, because a service can pass while it drains its
// connections. The job must also keep running until it is terminated as unhealthy.
type threadDumps struct {
	wasSignalled func() bool // see [Candidate].WasSignalled

	survivedQuit bool // a check has passed after a SIGQUIT
	pendingQuit  bool // no check has passed since the last SIGQUIT
	gotOther     bool // another termination signal has been forwarded
}

// observe returns a version of cmd that reports its signals and health to d.
func (d *threadDumps) observe(cmd runner.Command) runner.Command {
	if cmd.Liveness == nil {
		return cmd
	}

	onSignal := cmd.Interrupted
	cmd.Interrupted = func(s syscall.Signal) {
		d.recordSignal(s)
		if onSignal != nil {
			onSignal(s)
		}
	}

	l := *cmd.Liveness
	onStartup := l.OnStartup
	l.OnStartup = func(err error) {
		if err == nil {
			d.recordPass()
		}
		if onStartup != nil {
			onStartup(err)
		}
	}
	cmd.Liveness = &l

	// After an interrupted job, zooctl expects to exit, and would close its session during any later outage.
	if onStart := cmd.OnStart; onStart != nil {
		cmd.OnStart = func() func(bool, error) {
			onEnd := onStart()
			return func(interrupted bool, err error) { onEnd(interrupted && !d.onlyDumped(err), err) }
		}
	}
	return cmd
}

func (d *threadDumps) recordSignal(s syscall.Signal) {
	if s == syscall.SIGQUIT {
		d.pendingQuit = true
	} else {
		d.gotOther = true
	}
}

func (d *threadDumps) recordPass() {
	if d.pendingQuit {
		d.pendingQuit = false
		d.survivedQuit = true
		d.wasSignalled() // from now on, it reports only later signals
	}
}

// onlyDumped reports whether a job that ended with err received requests for thread dumps, but none to exit.
func (d *threadDumps) onlyDumped(err error) bool {
	return d.survivedQuit && !d.pendingQuit && !d.gotOther && errors.Is(err, probe.ErrUnhealthy)
}

// wasAskedToExit reports whether a signal asked zooctl to exit during a term that ended with err.
func (d *threadDumps) wasAskedToExit(err error) bool {
	return d.wasSignalled() || (d.survivedQuit && !d.onlyDumped(err))
}
