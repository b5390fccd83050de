package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterStop(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "stop SERVER…",
		Short: "Stop servers",
		Long: `Stop asks servers of the ensemble in use, or of --cluster, to end (SIGTERM) and
returns when they have. Their data stays.`,
		Example: `  zooctl cluster stop followers
  zooctl cluster stop all`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Stop)
}
