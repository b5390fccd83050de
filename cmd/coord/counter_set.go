package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterSet(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:   "set PATH VALUE",
		Short: "Set a counter to a value",
		Long: `Set a counter, whatever its value was, and print the new value.

A missing counter is created. To change only a value that you know, use 'counter cas'.`,
		Example: `  zooctl counter set /stats/done 0
  zooctl counter set /stock/apples 120 --format int64`,
		Annotations: spec.Writes(spec.Znode, spec.Word),
	}, func(ctx context.Context, k *counter.Counter, n []int64) (int64, error) { return n[0], k.Set(ctx, n[0]) })
}
