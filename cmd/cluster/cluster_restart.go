package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterRestart(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "restart SERVER…",
		Short: "Restart servers one after the other",
		Long: `Restart servers one at a time, so that the ensemble keeps its quorum.

Each gets SIGTERM once the previous one serves again, and keeps its data.`,
		Example: `  zooctl cluster restart leader
  zooctl cluster restart all`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Restart)
}
