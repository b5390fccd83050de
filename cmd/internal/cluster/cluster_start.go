package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterStart(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "start SERVER…",
		Short: "Start servers that are down",
		Long: `Start stopped or killed servers again, with their data. To create an ensemble, use 'cluster up'.

Here, "leader" and "followers" refer to the servers that you stopped or killed using those names.
For example, 'cluster start leader' reverses 'cluster kill leader'.

The command waits until a new write has been replicated to all running servers. If there is no
quorum, it waits only until the servers have started.`,
		Example: `  zooctl cluster start 2
  zooctl cluster start all`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Start)
}
