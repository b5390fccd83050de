package coord

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// barrierState is the JSON and YAML output of 'barrier set' and 'barrier clear'.
type barrierState struct {
	Path   string `json:"path"`
	Closed bool   `json:"closed"`
}

func newBarrierSet(a *cli.App) *cobra.Command {
	return barrierToggleCommand(a, &cobra.Command{
		Use:        "set PATH",
		Aliases:    []string{"close"},
		SuggestFor: []string{"create"},
		Short:      "Close a barrier",
		Long: `Close a barrier, so that 'barrier wait' blocks until 'barrier clear'.

The barrier is closed while its znode exists, as with Curator's DistributedBarrier and kazoo's
Barrier. Setting a barrier that is already closed succeeds. Do not nest barriers: zooctl creates
missing parent znodes and leaves them in place, which would close the outer barrier.`,
		Example: `  zooctl barrier set /maintenance
  zooctl barrier set /maintenance && ./migrate.sh; zooctl barrier clear /maintenance`,
		Annotations: spec.Writes(spec.Znode),
	}, true, func(ctx context.Context, conn *ops.Conn, path string) error {
		if err := barrier.Close(ctx, conn, path); err != nil {
			return err
		}

		// The barrier is set even if this check fails.
		if mayOpen, _ := barrier.MayOpenByItself(ctx, conn, path); mayOpen {
			a.IO.Notice("if a lock has created " + path + ", the servers delete it when it is empty, which opens the barrier; give the barrier a path of its own")
		}
		return nil
	})
}

// barrierToggleCommand returns a command that opens or closes a barrier with f.
func barrierToggleCommand(a *cli.App, cmd *cobra.Command, closed bool, f func(ctx context.Context, conn *ops.Conn, path string) error) *cobra.Command {
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path := a.Shell.Path(args[0])
		return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
			if err := f(ctx, conn, path); err != nil {
				return err
			}
			return a.IO.Print(render.Silent{Value: barrierState{path, closed}})
		})
	}
	return cmd
}
