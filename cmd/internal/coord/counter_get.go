package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterGet(a *cli.App) *cobra.Command {
	return counterCommand(a, &cobra.Command{
		Use:     "get PATH",
		Aliases: []string{"show", "read", "value"},
		Short:   "Print the value of a counter",
		Long: `Print the value of a counter.

A znode without data counts as 0.

Exit codes:
  65  the znode's value is not a number in the given --format
  66  the counter does not exist`,
		Example: `  zooctl counter get /stats/done
  zooctl counter get /stock/apples --format int64`,
		Annotations: spec.Reads(spec.Znode, spec.ExitCodes(exit.BadData)),
	}, func(ctx context.Context, _ *ops.Conn, k *counter.Counter, _ []int64) (int64, error) {
		return k.Get(session.CloseAfterRead(a.Sessions.Disposable(ctx)))
	})
}
