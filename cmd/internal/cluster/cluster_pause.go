package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterPause(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "pause SERVER…",
		Short: "Pause servers with SIGSTOP",
		Long: `Freeze servers with SIGSTOP to simulate a hung machine.

A paused server keeps its connections open, but does not respond until you run 'cluster resume' or
'cluster heal'. You can still stop or kill a paused server.`,
		Example: `  zooctl cluster pause leader
  zooctl cluster pause 2 3`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Pause)
}
