package coord

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const keepHistory hints.Hint = "history is recorded only on request: use `zooctl lock run {path} --history N -- COMMAND` to record the last N runs"

func newLockLs(a *cli.App) *cobra.Command {
	history := false

	cmd := &cobra.Command{
		Use:        "ls PATH [--history]",
		Aliases:    []string{"list", "status", "who", "show", "info", "holder", "holders", "owner", "waiters"},
		SuggestFor: []string{"get", "history"},
		Short:      "List the holder of a lock, and the waiters",
		Long: `Show which clients hold a lock and which are waiting for it, in queue order.

Each client chooses its own name, which for zooctl defaults to HOST:PID. Use -o wide to include each
client's znode and session. JSON output also shows which clients share the lock and which were asked
to release it. A lock in a layout that zooctl does not recognize is not listed.

--history lists recorded runs, oldest first. The status of a run is ok, failed, running,
interrupted, timed out (exceeded --max-hold), aborted (the command did not start) or lost (the lock
was lost or the machine failed).`,
		Example: `  zooctl lock ls /locks/nightly
  zooctl lock ls /locks/nightly --history`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData), spec.IfEmpty("no holder and no waiter")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				if history {
					runs, err := status.History(ctx, conn, a.Shell.Path(args[0]))
					if errors.Is(err, ops.ErrNoNode) {
						return &cli.Failure{Op: cli.CommandName(cmd), Path: a.Shell.Path(args[0]), Err: errNoHistory, Hint: keepHistory.With(a.Shell.Path(args[0]))}
					}
					if err != nil {
						return err
					}
					return a.IO.Print(historyView(runs, a.IO.Terminal))
				}

				queue, err := recipes.Contenders(ctx, conn, a.Shell.Path(args[0]))
				if err != nil {
					return err
				}

				// Table output is printed even for an unknown layout, because an empty table still has its heading.
				if len(queue) == 0 && noticeUnknownLayout(ctx, a, cmd, conn, a.Shell.Path(args[0])) && a.IO.Output != "table" {
					return nil
				}
				return a.IO.Print(queueView(queue))
			})
		},
	}

	cmd.Flags().BoolVar(&history, "history", false, "list the runs that 'lock run --history' has recorded")

	return cmd
}

var errNoHistory = errtext.New(ops.ErrNoNode, "the lock has no history")

func historyView(runs []status.Run, terminal bool) render.View {
	return render.Table[status.Run]{
		Rows: render.Rows(runs),
		Columns: []render.Column[status.Run]{
			{Name: "began", Cell: func(r status.Run) any { return r.Began }},
			{
				Name: "who",
				Cell: func(r status.Run) any {
					if terminal && r.Process != "" {
						return r.Who + " on " + r.Process
					}
					return r.Who
				},
			},
			{
				Name: "took",
				Cell: func(r status.Run) any {
					if r.Seconds == nil {
						return "-"
					}
					return render.Span(*r.Seconds * float64(time.Second))
				},
			},
			{
				Name: "status",
				Cell: func(r status.Run) any {
					good := r.Status == recipelayout.RunSucceeded
					return render.State{Word: string(r.Status), Good: good, Bad: !good && r.Status != status.RunRunning}
				},
			},
			{
				Name: "code",
				Cell: func(r status.Run) any {
					if r.Code == nil {
						return "-"
					}
					return *r.Code
				},
			},
			{Name: "fence", Cell: func(r status.Run) any { return r.Fence }, Wide: true},
		},
	}
}

// queueView returns a table of a lock's holders and waiters.
func queueView(queue []recipes.Queued) render.View {
	var rows []contenderRow
	for _, q := range queue {
		state := "waits"
		if q.First {
			state = "holds"
		}
		rows = append(rows, contenderRows(state, []recipes.Queued{q})...)
	}
	return contenderTable(rows)
}
