package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func newBarrierClear(a *cli.App) *cobra.Command {
	return gateCommand(a, &cobra.Command{
		Use:   "clear PATH",
		Short: "Open a barrier for all waiters",
		Long: `Clear opens the barrier at PATH by deleting its znode. All processes that wait there continue. It
succeeds if the barrier is open already.`,
		Example: `  zooctl barrier clear /maintenance
  zooctl barrier clear -o json /maintenance`,
		Annotations: spec.Writes(spec.Znode, spec.CreatesNothing),
	}, false, barrier.Open)
}
