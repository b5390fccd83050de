package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func newLockAsk(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "ask PATH",
		Short: "Ask the holder of a lock to release it",
		Long: `Ask the holder of a lock to release it soon, and print the holder.

The holder may ignore the request. A script started by 'lock run' can check for requests with 'lock
contended'. A Curator Revocable lock is notified through its listener. To release the lock by force,
use 'lock break'.`,
		Example: `  zooctl lock ask /locks/index
  zooctl lock ask /locks/index && zooctl lock run /locks/index -- ./job.sh`,
		Annotations: spec.Writes(spec.Znode, spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Shell.Path(args[0])
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				asked, err := recipes.Ask(ctx, conn, path)
				if err == nil && len(asked) == 0 {
					err = &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: errNoHolder}
				}
				if err != nil {
					return err
				}

				return a.IO.Print(queueView(asked))
			})
		},
	}
}
