package znode

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/ops"
)

func newSync(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "sync [PATH]",
		Short: "Have the server catch up with the leader",
		Long: `Wait for the connected server to catch up with the leader, so that later reads in this shell
see earlier writes.

On the leader itself, Apache ZooKeeper can still briefly miss a write that another client has just
made. ZooKeeper syncs the whole tree regardless of PATH. Outside the shell, pass --sync to the read
command instead.`,
		Example: `  zooctl sync
  zooctl get --sync /app/config`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Znode.Optional()),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error { return conn.Sync(ctx, a.Shell.Paths(args)[0]) })
		},
	}
}
