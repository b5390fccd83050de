package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterAdd(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:        "add PATH [N]",
		Aliases:    []string{"incr", "inc", "increment", "incrby"},
		SuggestFor: []string{"decr", "dec", "decrement", "sub"},
		Short:      "Add to a counter",
		Long: `Add N, or 1, to a counter and print the sum.

N may be negative. A missing counter starts at 0. Processes that add at the same time get different
sums.

After a lost connection, zooctl checks whether the write was applied, and repeats it if not. It
cannot know that if another client has changed the counter meanwhile.

Exit codes:
  74  the outcome is unknown: N was added once or not at all`,
		Example: `  zooctl counter add /stats/done
  left=$(zooctl counter add /stock/apples -3)`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional()),
	}, func(ctx context.Context, _ *ops.Conn, k *counter.Counter, n []int64) (int64, error) {
		return k.Add(ctx, append(n, 1)[0])
	})
}
