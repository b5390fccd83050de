package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterHeal(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "heal [NAME]",
		Short: "End every fault of an ensemble",
		Long: `Repair all links of a local cluster, and resume its paused servers.

Stopped servers stay down. It returns when all running servers have a new write or, without a
quorum, when they answer.`,
		Example: `  zooctl cluster heal
  zooctl cluster heal dev -o json`,
		Annotations:       spec.LocalCluster(spec.Word.Optional()),
		ValidArgsFunction: a.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			return onUnambiguousCluster(a, cmd, args, printNodes(a, (*localcluster.Cluster).Heal))
		},
	}
}
