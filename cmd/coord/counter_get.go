package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterGet(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:   "get PATH",
		Short: "Print the value of a counter",
		Long: `Get prints the value of the counter at PATH, which is 0 for a znode without data. It exits with 65
if the znode contains no number in the given --format, and with 66 if there is no znode.`,
		Example: `  zooctl counter get /stats/done
  zooctl counter get /stats/done --format int32`,
		Annotations: spec.Reads(spec.Znode, spec.Exits(exit.BadData)),
	}, func(ctx context.Context, k *counter.Counter, _ []int64) (int64, error) { return k.Get(ctx) })
}
