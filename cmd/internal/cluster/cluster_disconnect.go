package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterDisconnect(a *cli.App) *cobra.Command {
	all := false
	cmd := newSessionCommand(a, &cobra.Command{
		Use:   "disconnect SESSION|--path EPHEMERAL|--all",
		Short: "Drop client connections",
		Long: `Drop the connection of a client, to test how it handles a network failure.

The client reconnects and keeps its session. This command works only with embedded servers, not with
Apache ZooKeeper.`,
		Example: `  zooctl cluster disconnect --all
  zooctl cluster disconnect --path /members/web-1`,
		Annotations: spec.LocalCluster(spec.Word.Optional()),
	}, &all, (*localcluster.Cluster).Disconnect)

	cmd.Flags().BoolVar(&all, "all", false, "disconnect every client")
	return cmd
}
