package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterResume(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:     "resume SERVER…",
		Aliases: []string{"unpause"},
		Short:   "Let paused servers continue",
		Long: `Let paused servers continue.

It returns when all reachable servers have a new write or, without a quorum, when they answer.`,
		Example: `  zooctl cluster resume all
  zooctl cluster resume 2`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Resume)
}
