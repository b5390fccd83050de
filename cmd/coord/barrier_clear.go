package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newBarrierClear(a *cli.App) *cobra.Command {
	return gateCommand(a, &cobra.Command{
		Use:   "clear PATH",
		Short: "Open a barrier for all waiters",
		Long: `Open a barrier, so that all processes that wait there continue.

This deletes the barrier's znode. A barrier that is already open is no error.`,
		Example: `  zooctl barrier clear /maintenance
  zooctl barrier clear /maintenance && echo "the services may start"`,
		Annotations: spec.Writes(spec.Znode, spec.CreatesNothing),
	}, false, barrier.Open)
}
