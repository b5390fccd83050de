package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newSemaphore(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:     "semaphore",
		Aliases: []string{"sem"},
		Short:   "Limit how many jobs run at once across machines",
		Long: `Limit how many jobs run at once, across all machines.

A semaphore has N permits, and clients wait in a queue to acquire one. Semaphores are compatible
with Curator's InterProcessSemaphoreV2.

'semaphore /PATH -- CMD' is short for 'semaphore run /PATH -- CMD'.`,
		Example: `  zooctl semaphore run /limits/downloads --permits 3 -w 1h -- ./download.sh
  zooctl semaphore ls /limits/downloads`,
		GroupID:     cli.GroupRecipe,
		Annotations: spec.Parent(spec.ImpliesRun),
	}, newSemaphoreRun(a), newSemaphoreTake(a), newSemaphoreGive(a), newSemaphoreLs(a))
}
