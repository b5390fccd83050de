package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/election"
)

func newElectResign(a *cli.App) *cobra.Command {
	var (
		w   cli.WaitFlag
		id  string
		now bool
	)
	cmd := &cobra.Command{
		Use:   "resign PATH [--id ID] [-w TIME] [--now]",
		Short: "Ask the leader to resign",
		Long: `Resign asks the leader at PATH to end its work, and returns when that has ended and the
next candidate can lead. With --id it does so only if the leader has that ID. It exits with 1
if there is no leader, or one with another ID.

A service that uses Curator's LeaderLatch does not listen. With --now, the znode of a leader that
does not answer within 3 seconds is deleted. The leader learns that a little later, while the next
one leads already. With --now -w 0 the znode is deleted without asking.`,
		Example: `  zooctl elect resign /leaders/billing
  zooctl elect resign /leaders/billing --id db2 -w 30s`,
		Annotations: spec.Writes(spec.Znode, spec.Exits(exit.No), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			var leader *election.Leader // the one that is asked, not its successor
			no := ""
			err := a.Await(cmd, w, path, "the leader has not resigned in time", func(ctx context.Context, conn *ops.Conn, try bool) (err error) {
				if leader == nil {
					leader, err = election.Current(ctx, conn, path)
				}
				switch {
				case err != nil:
				case leader == nil:
					no = "nobody leads"
				case id != "" && leader.ID != id:
					no = leader.ID + " leads"
				default:
					err = election.Resign(ctx, conn, leader, now, try)
				}
				return err
			})
			if err != nil {
				return err
			}
			if no != "" {
				a.Notice(cli.Label(cli.CommandName(cmd), path) + no)
				return cli.Reported(exit.No)
			}
			return a.Print(render.Silent{Value: leader})
		},
	}
	w.Flag(cmd)
	cmd.Flags().StringVar(&id, "id", "", "only if `ID` leads")
	cmd.Flags().BoolVar(&now, "now", false, "delete the znode of a leader that does not answer")
	return cmd
}
