package znode

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

// identity is one row of whoami's output.
type identity struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
}

func newWhoAmI(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "whoami",
		Short: "Show the identities of the session",
		Long: `Show the identities of this session, which ZooKeeper checks against ACLs.

The identities are the client's IP address as seen by the server, and any users authenticated
through --auth or the context. This command requires ZooKeeper 3.7 or later.`,
		Example: `  zooctl whoami
  zooctl whoami --auth digest:@secret`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				found, err := conn.WhoAmI(ctx)
				if err != nil {
					return err
				}

				all := make([]identity, len(found))
				for i, f := range found {
					all[i] = identity(f)
				}
				return a.IO.Print(render.Table[identity]{
					Rows: render.Rows(all),
					Columns: []render.Column[identity]{
						{Name: "scheme", Cell: func(i identity) any { return i.Scheme }},
						{Name: "id", Cell: func(i identity) any { return i.ID }},
					},
				})
			})
		},
	}
}
