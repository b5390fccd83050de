package coord

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/election"
)

func newElectLs(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "ls PATH",
		Aliases:    []string{"list"},
		SuggestFor: []string{"candidates", "standbys", "participants"},
		Short:      "List the leader and the standbys",
		Long: `List the leader, and then the standbys in the order in which they would take over.

The leader has the state "holds", and a standby "waits". SINCE is when the candidate joined. Use
-o wide to include each candidate's znode and session. 'elect who' prints only the leader's ID.

Exit codes:
  1   there is no leader in a layout that zooctl recognizes`,
		Example: `  zooctl elect ls /leaders/billing
  zooctl elect ls /leaders/billing -o json`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.No, exit.BadData), spec.IfEmpty("no leader")),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				candidates, err := election.Candidates(ctx, conn, path)
				if err != nil {
					return err
				}

				switch {
				case len(candidates) > 0:
					return a.IO.Print(queueView(candidates))
				case display.IsStructured(a.IO.Output):
					return cmp.Or(a.IO.Print(queueView(nil)), cli.Exit(exit.No))
				}
				return reportNoLeader(ctx, a, cmd, conn, path)
			})
		},
	}
}
