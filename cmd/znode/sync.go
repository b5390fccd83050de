package znode

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops"
)

func newSync(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "sync [PATH]",
		Short: "Have the server catch up with the leader",
		Long: `Sync waits until the server of this session has applied all that was committed before.
What the same shell reads afterwards is no older than that. ZooKeeper does not
distinguish between paths here. On the command line, --sync does it for one command.`,
		Example: `  zooctl sync
  zooctl get --sync /app/config`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Znode.Optional()),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error { return conn.Sync(ctx, a.Paths(args)[0]) })
		},
	}
}
