package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterHeal(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "heal [NAME]",
		Short: "Remove network faults and resume paused servers",
		Long: `Restore all network links between the servers of a local cluster, and resume paused servers.

Stopped servers are not restarted. The command waits until a new write has been replicated to all
running servers. If there is no quorum, it waits only until the servers respond.`,
		Example: `  zooctl cluster heal
  zooctl cluster heal dev -o json`,
		Annotations:       spec.LocalCluster(spec.Word.Optional()),
		ValidArgsFunction: cli.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			return onUnambiguousCluster(a, cmd, args, printNodes(a, (*localcluster.Cluster).Heal))
		},
	}
}
