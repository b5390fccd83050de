package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterIsolate(a *cli.App) *cobra.Command {
	var opts localcluster.CutOptions
	cmd := newNodeCommand(a, &cobra.Command{
		Use:   "isolate SERVER…",
		Short: "Cut servers off from all others",
		Long: `Cut servers off from all others, as a network partition would.

Messages are dropped, but no connection breaks. Clients still reach an isolated server, which stops
serving once it misses its leader or quorum. Cuts add up and outlast restarts, until 'cluster heal'.
This needs embedded servers.`,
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
	cmd.Flags().BoolVar(&opts.OneWay, "one-way", false, "drop only the messages from the servers named first")
}
