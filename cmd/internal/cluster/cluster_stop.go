package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterStop(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "stop SERVER…",
		Short: "Stop servers",
		Long: `Shut servers down cleanly with SIGTERM, and wait for them to exit.

The servers keep their data, and 'cluster start' starts them again. To remove the ensemble and
delete its data, use 'cluster down'.`,
		Example: `  zooctl cluster stop all
  zooctl cluster stop followers`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Stop)
}
