package cluster

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterDisconnect(a *cli.App) *cobra.Command {
	all := false
	cmd := newSessionCommand(a, &cobra.Command{
		Use:   "disconnect SESSION|--path EPHEMERAL|--all",
		Short: "End the connections of clients",
		Long: `Disconnect ends the connection of a client with the ensemble in use, or of --cluster,
like a network failure: the client sees a connection loss, reconnects to a server,
and keeps its session. It needs the engine embedded.`,
		Example: `  zooctl cluster disconnect --all
  zooctl cluster disconnect --path /members/web-1`,
		Annotations: spec.LocalCluster(spec.Word.Optional()),
	}, &all, (*localcluster.Cluster).Disconnect)
	cmd.Flags().BoolVar(&all, "all", false, "every client")
	return cmd
}
