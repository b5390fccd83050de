package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterResume(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:   "resume SERVER…",
		Short: "Let paused servers continue",
		Long: `Resume continues paused servers of the ensemble in use, or of --cluster, with
SIGCONT. It returns when a write has been committed and read on all reachable
servers or, if they have no quorum, when they answer.`,
		Example: `  zooctl cluster resume all
  zooctl cluster resume 2`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Resume)
}
