package coord

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newBarrierClear(a *cli.App) *cobra.Command {
	return barrierToggleCommand(a, &cobra.Command{
		Use:        "clear PATH",
		SuggestFor: []string{"open", "release", "remove", "delete", "rm"},
		Short:      "Open a barrier for all waiters",
		Long: `Open a barrier, so that all processes that wait there continue.

This command deletes the barrier's znode. If the znode had a value, you can restore it with 'undo'.
Clearing a barrier that is already open succeeds.`,
		Example: `  zooctl barrier clear /maintenance
  zooctl barrier clear /maintenance && echo "the services may start"`,
		Annotations: spec.ReleasesWaiters(spec.Writes(spec.Znode, spec.CreatesNothing)),
	}, false, func(ctx context.Context, conn *ops.Conn, path string) error {
		if err := a.Mutations.SaveForeignValue(ctx, conn, path, nil, isCountingBarrierValue); err != nil {
			return err
		}
		err := barrier.Open(ctx, conn, path)
		if errors.Is(err, ops.ErrNotEmpty) {
			return &cli.Failure{Err: err, Hint: "a counting barrier opens only when all its members have arrived; " + showArrivals.With(path)}
		}
		return err
	})
}

func isCountingBarrierValue(data []byte) bool {
	_, _, ok := recipelayout.ParseMeeting(data)
	return ok
}
