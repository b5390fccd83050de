package cluster

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterPartition(a *cli.App) *cobra.Command {
	var opts localcluster.CutOptions
	cmd := newNodeCommand(a, &cobra.Command{
		Use:   "partition SERVER[,SERVER]… …",
		Short: "Create a network partition between groups of servers",
		Long: `Split a local cluster into groups of servers that cannot reach each other.

Each argument is a group of servers. Any servers that you do not list form another group. Messages
between groups are dropped, but connections stay open and clients can still reach every server.
Partitions accumulate and survive server restarts until you run 'cluster heal'. This command works
only with embedded servers, not with Apache ZooKeeper.`,
		Example: `  zooctl cluster partition 1,2 3
  zooctl cluster partition leader --one-way`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, func(c *localcluster.Cluster, ctx context.Context, args []string) (localcluster.Status, error) {
		var groups [][]string
		for _, arg := range args {
			groups = append(groups, strings.Split(arg, ","))
		}
		return c.Partition(ctx, groups, opts)
	})

	addPartitionFlags(cmd, &opts)
	cmd.ValidArgsFunction = completeGroups(a)
	return cmd
}
