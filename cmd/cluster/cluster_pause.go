package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterPause(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "pause SERVER…",
		Short: "Pause servers with SIGSTOP",
		Long: `Pause stops servers of the ensemble in use, or of --cluster, where they are, with
SIGSTOP: their connections stay open and nothing is answered, as with a machine
that hangs. It returns when they are stopped. 'cluster resume' and 'cluster
heal' let them continue; a paused server can also be stopped and killed.`,
		Example: `  zooctl cluster pause leader
  zooctl cluster pause 2 3`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Pause)
}
