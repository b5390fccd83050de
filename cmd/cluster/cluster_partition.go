package cluster

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterPartition(a *cli.App) *cobra.Command {
	var opts localcluster.CutOptions
	cmd := newNodeCommand(a, &cobra.Command{
		Use:   "partition SERVER[,SERVER]… …",
		Short: "Cut the links between groups of servers",
		Long: `Split a local cluster into groups of servers that cannot reach each other.

Each argument is a group, and the remaining servers form one more. Messages are dropped, but no
connection breaks, and clients still reach every server. Cuts add up and outlast restarts, until
'cluster heal'. This needs embedded servers.`,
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
