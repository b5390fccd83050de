package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterRestart(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "restart SERVER…",
		Short: "Restart servers one after the other",
		Long: `Restart stops servers of the ensemble in use, or of --cluster, with SIGTERM and
starts them again with their data, one after the other: each when the one before
serves again. So an ensemble keeps its quorum.`,
		Example: `  zooctl cluster restart leader
  zooctl cluster restart all`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Restart)
}
