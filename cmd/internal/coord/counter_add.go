package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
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
		Long: `Atomically add N (default 1) to a counter, and print the new value.

N may be negative. A missing counter starts at 0. Concurrent additions are applied one at a time, so
each process sees its own result.

If the connection is lost, zooctl checks whether the write was applied, and retries only if it was
not. If another client has changed the counter in the meantime, the outcome is unknown.

Exit codes:
  74  the outcome is unknown: N was added once or not at all`,
		Example: `  zooctl counter add /stats/done
  left=$(zooctl counter add /stock/apples -3)`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional()),
	}, func(ctx context.Context, _ *ops.Conn, k *counter.Counter, n []int64) (int64, error) {
		return k.Add(ctx, append(n, 1)[0])
	})
}
