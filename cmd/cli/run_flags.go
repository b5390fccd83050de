package cli

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/child"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/recipes/runner"
)

// LateWritesHelp ends the help of commands that run a child under a lease.
const LateWritesHelp = `

No client can notice that its machine was paused while another client took over, recall a
request that is on its way, or clean up in a container that ended with its guard. So the
target must reject late writes: zooctl's own with --fenced, others by ZOOCTL_FENCE.`

// runFlags holds the flags of commands that run a child under a lease.
type runFlags struct {
	Grace   Duration
	options child.Options
}

// RunFlags adds the flags of commands that run a child under a lease. [App.ChildCommand] applies them.
func (a *App) RunFlags(cmd *cobra.Command) {
	r, flags := &a.Line.Running, cmd.Flags()
	r.Grace = Duration(runner.DefaultGrace)
	flags.Var(&r.Grace, "grace", "`TIME` between SIGTERM and SIGKILL when zooctl ends CMD, and for processes of its group to finish after CMD")
	flags.Var(spec.OneOf(&r.options.OnSuspend, "wait", "stop", "term"), "on-suspend", "while the lock cannot be confirmed: `wait|stop|term`: keep CMD running, stop it (SIGSTOP), end it (SIGTERM)")
	flags.Var(spec.OneOf(&r.options.Survivors, "warn", "wait", "kill", "leave"), "leftovers", "processes that outlive CMD: `warn|wait|kill|leave`: end its group after --grace and name daemons, wait for all, end daemons too, leave all")
	flags.BoolVar(&r.options.NoGuard, "no-guard", false, "start no guard process, which ends CMD and frees the lock at once if zooctl is killed")
	flags.Var(&r.options.Status, "status-fd", "write events to the open file descriptor `N`, a JSON object a line: waiting, acquired, suspended, resumed, lost, released")
}

// NotifyStatus writes an event about path to --status-fd.
func (a *App) NotifyStatus(event, path string) {
	a.Line.Running.options.Status.Write(runner.Event{Event: event, Path: path})
}
