package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterAdd(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:   "add PATH [N]",
		Short: "Add to a counter",
		Long: `Add adds N, or 1, to the counter at PATH and prints the sum. N may be negative. A missing counter
is created with the value 0. If many processes add at once, each gets another sum.

If the connection is lost during the write, zooctl finds out whether the write was applied, and
repeats it if not. If another client has changed the counter meanwhile, that is impossible: add
exits with 74, and has added once or not at all.`,
		Example: `  zooctl counter add /stats/done
  left=$(zooctl counter add /stock/apples -3)`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional()),
	}, func(ctx context.Context, k *counter.Counter, n []int64) (int64, error) {
		return k.Add(ctx, append(n, 1)[0])
	})
}
