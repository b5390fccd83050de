package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newLatchHit(a *cli.App) *cobra.Command {
	id := recipelayout.NewID()

	cmd := &cobra.Command{
		Use:        "hit PATH [--id ID]",
		Aliases:    []string{"countdown", "count-down"},
		SuggestFor: []string{"done", "decr"},
		Short:      "Count a latch down by one",
		Long: `Record one hit (event) on a countdown latch, without waiting for the latch to open.

The Nth hit opens the latch, and later hits have no effect.`,
		Example: `  ./load.sh part1 && zooctl latch hit /loaded --id part1
  zooctl latch hit -o json /loaded`,
		Annotations: spec.ReleasesWaiters(spec.Writes(spec.Znode)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cli.CheckName(cmd, "--id", id, func(string) {}); err != nil {
				return err
			}

			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				// Disposable lets the hit be retried on a new session. The user could not retry it safely,
				// because another invocation would choose a different random ID and be counted again.
				l, err := barrier.Hit(a.Sessions.Disposable(ctx), conn, a.Shell.Path(args[0]), id)
				if err != nil {
					return err
				}
				return a.IO.Print(render.Silent{Value: l})
			})
		},
	}

	cmd.Flags().StringVar(&id, "id", id, "count hits with the same `ID` only once, which makes the command idempotent")
	cmd.Flags().Lookup("id").DefValue = "" // hide the random default from help

	return cmd
}
