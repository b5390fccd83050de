package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func newLatch(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "latch",
		Short: "Wait until something has happened N times",
		Long: `Wait until something has happened N times, such as N parts being loaded.

A latch opens at the Nth hit, and stays open. A process that hits it does not wait, and one that
waits does not count.`,
		Example: `  zooctl latch create /loaded 4
  zooctl latch wait /loaded && ./serve.sh`,
		GroupID: cli.GroupRecipe,
	}, newLatchCreate(a), newLatchHit(a), newLatchWait(a))
}
