package cli

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/recipes/runner"
)

// runFlags holds the flags of commands that run a child under a lease.
type runFlags struct {
	Grace   Duration
	options subprocess.Options
}

// RunFlags adds the flags of commands that run a child under a lease. [App.ChildCommand] applies them.
func (a *App) RunFlags(cmd *cobra.Command) {
	r, flags := &a.Line.Running, cmd.Flags()
	r.Grace = Duration(runner.DefaultGrace)
	flags.Var(&r.Grace, "grace", "`TIME`: the grace period between SIGTERM and SIGKILL; leftover processes also get this long to finish")
	flags.Var(spec.OneOf(&r.options.OnSuspend, "wait", "stop", "term"), "on-suspend", "`wait|stop|term`: what to do with the job while zooctl cannot confirm that its session is alive")
	LeftoversFlag(a, cmd)
	flags.Var(spec.OneOf(&r.options.SignalScope, "group", "command"), "signal-scope", "`group|command`: which processes receive a forwarded SIGHUP, SIGUSR1 or SIGUSR2")
	flags.BoolVar(&r.options.NoGuard, "no-guard", false, "do not start the watchdog process that stops the job if zooctl is killed")
	flags.Var(&r.options.Status, "status-fd", "write a line of JSON to file descriptor `N` for each event: waiting, acquired, suspended, resumed, lost, released")
}

// LeftoversFlag adds --leftovers to a command that runs a program. [Child] applies it.
func LeftoversFlag(a *App, cmd *cobra.Command) {
	cmd.Flags().Var(spec.OneOf(&a.Line.Running.options.Survivors, "warn", "wait", "kill", "leave"), "leftovers", "`warn|wait|kill|leave`: what happens to processes that outlive the command")
}

// NotifyStatus writes an event about path to --status-fd.
func (a *App) NotifyStatus(event, path string) {
	a.Line.Running.options.Status.Write(runner.Event{Event: event, Path: path})
}
