package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func newLockAsk(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "ask PATH",
		Short: "Ask the holder of a lock to release it",
		Long: `Ask asks the holder of the lock at PATH to release it, and prints the holder. The holder
may ignore that: a script under 'lock run' sees the request by 'lock contended' and can end at
a good moment, and a service with Curator's Revocable lock gets it by its listener. 'lock
break' takes the lock away.`,
		Example: `  zooctl lock ask /locks/reindex
  zooctl lock ask /locks/reindex && zooctl lock run /locks/reindex -w 10m -- ./urgent.sh`,
		Annotations: spec.Writes(spec.Znode, spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				asked, err := recipes.Ask(ctx, conn, path)
				if err == nil && len(asked) == 0 {
					err = &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: errFree}
				}
				if err != nil {
					return err
				}
				return a.Print(queueView(asked))
			})
		},
	}
}
