package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func newBarrier(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "barrier",
		Short: "Let processes on several machines wait for each other",
		Long: `Make processes on several machines wait for each other.

There are three kinds. set, clear and wait work a gate by hand. enter waits until N processes have
arrived. run also runs a command, and waits until all N commands have ended.`,
		Example: `  zooctl barrier enter /phases/map -n 3
  zooctl barrier run /phases/reduce -n 3 -- ./reduce.sh`,
		GroupID: cli.GroupRecipe,
	}, newBarrierSet(a), newBarrierClear(a), newBarrierWait(a), newBarrierEnter(a), newBarrierRun(a))
}
