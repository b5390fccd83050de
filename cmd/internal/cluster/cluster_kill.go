package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterKill(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "kill SERVER…",
		Short: "Kill servers with SIGKILL",
		Long: `Crash servers with SIGKILL.

The servers' data stays on disk. Run 'cluster start' to start them again.`,
		Example: `  zooctl cluster kill leader
  zooctl cluster kill majority`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Kill)
}
