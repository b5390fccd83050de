package coord

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newElect(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:     "elect",
		Aliases: []string{"election", "leader"},
		Short:   "Elect one of many processes as the leader",
		Long: `Run a service on one machine, with standbys on others.

When the leader exits or fails, the candidate that has waited longest takes over. Clients that use
Curator's LeaderLatch can join the same election.

'elect /PATH -- CMD' is short for 'elect run /PATH -- CMD'.`,
		Example: `  zooctl elect run /leaders/billing --id "$(hostname)" -- ./billing
  zooctl elect who /leaders/billing`,
		GroupID:     cli.GroupRecipe,
		Annotations: spec.Parent(spec.ImpliesRun),
	}, newElectRun(a), newElectWho(a), newElectLs(a), newElectWatch(a), newElectResign(a))
}
