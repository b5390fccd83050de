package cluster

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterPartition(a *cli.App) *cobra.Command {
	var opts localcluster.CutOptions
	cmd := newNodeCommand(a, &cobra.Command{
		Use:   "partition SERVER[,SERVER]… …",
		Short: "Cut the links between groups of servers",
		Long: `Partition cuts the links between groups of servers of the ensemble in use, or of
--cluster. Each argument is a group: servers with commas between them. The remaining
servers form one more group. Nothing arrives on the other side of a cut, though
no connection breaks; clients still reach every server. With --one-way only what
a group sends to those after it is lost.

It returns when the cut holds. Cuts add up, and outlast a restart of a server,
until 'cluster heal'. The servers of Apache ZooKeeper cannot be cut off yet.`,
		Example: `  zooctl cluster partition 1,2 3,4,5
  zooctl cluster partition leader --one-way`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, func(c *localcluster.Cluster, ctx context.Context, args []string) (localcluster.Status, error) {
		var groups [][]string
		for _, arg := range args {
			groups = append(groups, strings.Split(arg, ","))
		}
		return c.Partition(ctx, groups, opts)
	})
	cutFlags(cmd, &opts)
	cmd.ValidArgsFunction = completeGroups(a)
	return cmd
}
