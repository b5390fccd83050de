package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

func newBarrier(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "barrier",
		Short: "Let processes on several machines wait for each other",
		Long: `Make processes on several machines wait for each other.

There are three kinds of barrier. 'barrier set', 'barrier clear' and 'barrier wait' operate a
barrier that you close and open manually. 'barrier enter' waits until N processes have arrived.
'barrier run' is a double barrier: it waits for N processes, runs a command in each, and waits until
all N commands have exited.`,
		Example: `  zooctl barrier enter /phases/map -n 3 -w 10m
  zooctl barrier run /phases/reduce -n 3 -w 10m -- ./reduce.sh`,
		GroupID: cli.GroupRecipe,
	}, newBarrierSet(a), newBarrierClear(a), newBarrierWait(a), newBarrierEnter(a), newBarrierRun(a))
}
