package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterIsolate(a *cli.App) *cobra.Command {
	var opts localcluster.CutOptions
	cmd := newNodeCommand(a, &cobra.Command{
		Use:   "isolate SERVER…",
		Short: "Isolate servers from the rest of the ensemble",
		Long: `Isolate servers from the rest of the ensemble, as a network partition would.

Messages between servers are dropped, but connections stay open. Clients can still reach an isolated
server, which stops serving when it detects the loss of the leader or quorum. Partitions accumulate
and survive server restarts until you run 'cluster heal'. This command works only with embedded
servers, not with Apache ZooKeeper.`,
		Example: `  zooctl cluster isolate leader
  zooctl cluster isolate 3 --one-way`,
		Annotations: spec.LocalCluster(spec.Word.OneOrMore()),
	}, func(c *localcluster.Cluster, ctx context.Context, nodes []string) (localcluster.Status, error) {
		return c.Isolate(ctx, nodes, opts)
	})

	addPartitionFlags(cmd, &opts)
	return cmd
}

// addPartitionFlags adds the flags shared by the commands that cut links between servers.
func addPartitionFlags(cmd *cobra.Command, opts *localcluster.CutOptions) {
	cmd.Flags().BoolVar(&opts.OneWay, "one-way", false, "drop messages in one direction only, from the first servers specified to the others")
}
