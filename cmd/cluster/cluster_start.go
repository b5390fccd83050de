package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterStart(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "start SERVER…",
		Short: "Start servers that are down",
		Long: `Start stopped or killed servers again, with their data. To create an ensemble, use 'cluster up'.

leader and followers name the servers that were stopped or killed by that word.
It returns when all running servers have a new write or, without a quorum, when they have started.`,
		Example: `  zooctl cluster start 2
  zooctl cluster start all`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Start)
}
