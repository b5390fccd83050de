package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterStatus(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "status [NAME]",
		Aliases:    []string{"show", "info", "ps"},
		SuggestFor: []string{"health", "members", "leader"},
		Short:      "Show the servers of an ensemble",
		Long: `Show the state of each server in a local cluster, and any network partitions.

The possible states are leader, follower, standalone, waiting (for a quorum), paused, stopped,
killed and dead (exited unexpectedly).`,
		Example: `  zooctl cluster status
  zooctl cluster status dev -o json`,
		Annotations:       spec.LocalCluster(spec.Word.Optional()),
		ValidArgsFunction: cli.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			return onCluster(a, cmd, args, printNodes(a, (*localcluster.Cluster).Status))
		},
	}
}
