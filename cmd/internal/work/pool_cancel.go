package work

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

func newPoolCancel(a *cli.App) *cobra.Command {
	var all bool

	cmd := &cobra.Command{
		Use:        "cancel PATH {TASK…|--all}",
		SuggestFor: []string{"rm", "delete", "kill"},
		Short:      "Cancel waiting or running tasks",
		Long: `Cancel waiting or running tasks.

Cancelled tasks are marked dead (permanently failed). A worker later marks the tasks that depend on
them dead too. Running commands are terminated, starting with SIGTERM. Once a command has exited,
its output is in the task's result, which 'pool wait --text' prints. Use 'pool submit --again' to
retry cancelled tasks.

Exit codes:
  66  one of the tasks had already finished; the other tasks were cancelled`,
		Example: `  zooctl pool cancel /jobs backup
  zooctl pool ls /jobs --state waiting | cut -f1 | xargs -r zooctl pool cancel /jobs
  zooctl pool cancel /jobs --all`,
		Annotations: spec.Writes(spec.Znode, spec.Word.ZeroOrMore(), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, ids := a.Shell.Path(args[0]), args[1:]
			switch {
			case all && len(ids) > 0:
				return cli.UsageErrorf(cmd, "--all and TASK cannot be used together")
			case !all && len(ids) == 0:
				return cli.UsageErrorf(cmd, "specify a task name or --all")
			}

			return runPoolOp(a, cmd, path, func(ctx context.Context, conn *ops.Conn) (err error) {
				if all {
					if ids, err = pool.CancelAll(ctx, conn, path); err == nil {
						a.IO.Notice(fmt.Sprintf("cancelled tasks: %d", len(ids)))
					}
					reportPartialProgress(ctx, a, cmd, err, len(ids), "task", "cancelled")
				} else {
					err = pool.Cancel(ctx, conn, path, ids)
				}
				if err != nil {
					return err
				}

				return a.IO.Print(render.Silent{Value: ids})
			})
		},
	}

	cmd.Flags().BoolVar(&all, "all", false, "cancel all waiting and running tasks")

	return cmd
}
