package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterResume(a *cli.App) *cobra.Command {
	return newNodeCommand(a, &cobra.Command{
		Use:     "resume SERVER…",
		Aliases: []string{"unpause"},
		Short:   "Resume paused servers",
		Long: `Resume servers that were paused with 'cluster pause'.

The command waits until a new write has been replicated to all reachable servers. If there is no
quorum, it waits only until the servers respond.`,
		Example: `  zooctl cluster resume all
  zooctl cluster resume 2`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, (*localcluster.Cluster).Resume)
}
