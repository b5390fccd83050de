package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newBarrierWait(a *cli.App) *cobra.Command {
	var w cli.WaitFlag
	cmd := &cobra.Command{
		Use:   "wait PATH [-w TIME]",
		Short: "Wait until a barrier is open",
		Long: `Wait until a barrier is open, such as at the end of maintenance.

The wait outlasts outages and lost sessions, and also ends if the barrier was open in between.`,
		Example: `  zooctl barrier wait /maintenance && ./start.sh
  zooctl barrier wait /maintenance -w 10m`,
		Annotations: spec.Reads(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			gate := barrier.Waiter{Path: path}
			return a.Await(cmd, w, path, "it is still closed", func(ctx context.Context, conn *ops.Conn, try bool) error {
				return gate.PassGate(ctx, conn, try)
			})
		},
	}
	w.Flag(cmd)
	return cmd
}
