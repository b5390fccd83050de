package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

func newLatch(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "latch",
		Short: "Wait until something has happened N times",
		Long: `Use a countdown latch to wait for N events, for example until N files have been loaded.

Processes report events with 'latch hit'. The latch opens after N hits and stays open. 'latch hit'
does not block, and 'latch wait' does not count as a hit.`,
		Example: `  zooctl rm -rf /loaded
  zooctl latch create /loaded 4
  zooctl latch wait /loaded -w 10m && ./serve.sh`,
		GroupID: cli.GroupRecipe,
	}, newLatchCreate(a), newLatchHit(a), newLatchWait(a))
}
