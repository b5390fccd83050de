package coord

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func newCounterNext(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "next PATH",
		Short: "Generate a unique number",
		Long: `Print a unique number, such as an invoice or build number.

Each number is greater than all earlier numbers from the same PATH, across all machines. The
sequence may have gaps. zooctl uses the znode's data version as the number. The znode is created if
necessary, and must not contain data. One path can generate 4294967295 numbers.`,
		Example: `  id=$(zooctl counter next /ids/invoice)
  zooctl counter next /ids/build > BUILD`,
		Annotations: spec.Writes(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				n, err := counter.Next(a.Sessions.Disposable(ctx), conn, path)
				if err != nil {
					return err
				}
				return a.IO.Print(render.Text{Text: strconv.FormatUint(uint64(n), 10), Value: counterValue{path, int64(n)}})
			})
		},
	}
}
