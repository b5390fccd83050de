package coord

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/ops"
	members "github.com/zooctl/zooctl/recipes/group"
)

func newGroupWait(a *cli.App) *cobra.Command {
	var w cli.WaitFlag
	n := 1

	cmd := &cobra.Command{
		Use:   "wait PATH [-n N] [-w TIME]",
		Short: "Wait until a group has N members",
		Long: `Wait until a group has at least N members, and print how many it has.

You can start waiting before the group exists. zooctl keeps waiting through outages and session
expiry.`,
		Example: `  zooctl group wait /services/web -n 3 -w 5m && ./switch-traffic.sh
  zooctl group wait /workers -w 0 || echo "no worker is running"`,
		Annotations: spec.Reads(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			if n < 1 {
				return cli.UsageErrorf(cmd, "-n must be at least 1, got %d", n)
			}

			path := a.Shell.Path(args[0])
			return a.Sessions.Await(cmd, w, path, fmt.Sprintf("timed out waiting for the member count to reach %d", n), func(ctx context.Context, conn *ops.Conn, try bool) error {
				hide := waitreason.Show(a.IO.Err, a.IO.Quiet, waitreason.Members(conn, path, n))
				count, err := members.Gather(ctx, conn, path, n, try)
				hide()
				if err != nil {
					return err
				}
				return a.IO.Print(render.Text{Text: strconv.Itoa(count), Value: memberCount{path, count}})
			})
		},
	}

	w.Flag(cmd)
	cmd.Flags().IntVarP(&n, "members", "n", n, "wait for `N` members")

	return cmd
}

// memberCount is the JSON and YAML output of 'group wait'.
type memberCount struct {
	Path    string `json:"path"`
	Members int    `json:"members"`
}
