package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterRestart(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "restart SERVER…",
		Short: "Perform a rolling restart of servers",
		Long: `Restart servers one at a time, so that the ensemble keeps its quorum.

Each server is stopped with SIGTERM only after the previous server is serving again. The servers
keep their data.`,
		Example: `  zooctl cluster restart leader
  zooctl cluster restart all`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Restart)
}
