package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newLatchHit(a *cli.App) *cobra.Command {
	id := recipes.NewID()
	cmd := &cobra.Command{
		Use:   "hit PATH [--id ID]",
		Short: "Count one hit for a latch",
		Long: `Hit counts one hit for the latch at PATH and returns at once. The Nth hit opens the latch; more
hits have no effect. Hits with the same --id count once, so that a job that runs again does not
count twice.`,
		Example: `  ./load.sh part1 && zooctl latch hit /loaded --id part1
  zooctl latch hit -o json /loaded`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cli.CheckName(cmd, "--id", id, func(string) {}); err != nil {
				return err
			}
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				l, err := barrier.Hit(ctx, conn, a.Path(args[0]), id)
				if err != nil {
					return err
				}
				return a.Print(render.Silent{Value: l})
			})
		},
	}
	cmd.Flags().StringVar(&id, "id", id, "count hits with this `ID` once")
	cmd.Flags().Lookup("id").DefValue = "" // it differs each time
	return cmd
}
