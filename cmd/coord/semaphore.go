package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func newSemaphore(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "semaphore",
		Short: "Limit how many processes on all machines work at once",
		Long: `Semaphore manages N permits at a path. A client that finds none free waits in a queue.
Services with Apache Curator's InterProcessSemaphoreV2 share them.`,
		Example: `  zooctl semaphore run /limits/downloads --permits 3 -- ./download.sh
  zooctl semaphore ls /limits/downloads`,
		GroupID: cli.GroupRecipe,
	}, newSemaphoreRun(a), newSemaphoreTake(a), newSemaphoreGive(a), newSemaphoreLs(a))
}
