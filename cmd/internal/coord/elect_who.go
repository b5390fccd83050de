package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/election"
)

func newElectWho(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "who PATH",
		Aliases: []string{"leader", "status", "show", "get"},
		Short:   "Print the leader",
		Long: `Print the ID of the current leader.

The result is never stale, even if the connected server lags behind. Leaders elected with Curator's
LeaderLatch or LeaderSelector are also recognized. If the leader stores no ID, as with Solr's
overseer, zooctl derives one from the znode name.

Exit codes:
  1   there is no leader in a layout that zooctl recognizes`,
		Example: `  zooctl elect who /leaders/billing
  test "$(zooctl elect who /leaders/billing)" = "$(hostname)" && echo "I lead"`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.No, exit.BadData), spec.IfEmpty("no leader")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				l, err := election.Current(ctx, conn, a.Shell.Path(args[0]))
				if err != nil {
					return err
				}

				if l == nil {
					return reportNoLeader(ctx, a, cmd, conn, a.Shell.Path(args[0]))
				}
				return a.IO.Print(render.Text{Text: l.ID, Value: l, OneLine: true})
			})
		},
	}
}

// reportNoLeader explains an empty election to a user at a terminal, and returns the error for exit code 1.
func reportNoLeader(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn, path string) error {
	if !noticeUnknownLayout(ctx, a, cmd, conn, path) {
		a.IO.AnswerIsEmpty()
	}
	return cli.Reported(exit.No)
}
