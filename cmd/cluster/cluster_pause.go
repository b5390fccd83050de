package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterPause(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "pause SERVER…",
		Short: "Pause servers with SIGSTOP",
		Long: `Freeze servers with SIGSTOP, like a machine that hangs.

Their connections stay open, and nothing is answered until 'cluster resume' or 'cluster heal'. A
paused server can still be stopped or killed.`,
		Example: `  zooctl cluster pause leader
  zooctl cluster pause 2 3`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Pause)
}
