package coord

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterNext(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "next PATH",
		Short: "Print a number that no other process gets",
		Long: `Print a unique number, such as an invoice or build number.

Each number is greater than all earlier ones of PATH, on any machine, but some may be skipped. The
number is the version of the znode, which is created if it is missing and must have no data. There
are 4294967295 numbers.`,
		Example: `  id=$(zooctl counter next /ids/invoice)
  zooctl counter next /ids/build > BUILD`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				n, err := counter.Next(cli.Disposable(ctx, a), conn, path)
				if err != nil {
					return err
				}
				return a.Print(render.Text{Text: strconv.FormatUint(uint64(n), 10), Value: counterValue{path, int64(n)}})
			})
		},
	}
}
