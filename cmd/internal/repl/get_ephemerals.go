package repl

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

// ephemeralRow is one row of getEphemerals output.
type ephemeralRow struct {
	Path string `json:"path"`
}

func newGetEphemerals(a *cli.App) *cobra.Command {
	return foregroundOnly(a, &cobra.Command{
		Use:   "getEphemerals [PATH]",
		Short: "List the ephemeral znodes of the session",
		Long: `List this session's ephemeral znodes, optionally only those whose path starts with PATH.

This command requires ZooKeeper 3.6 or later. To list another session's ephemeral znodes, use 'find
--owner'.`,
		Example: `  create -e /app/mine; getEphemerals
  getEphemerals /app`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Reads(spec.Znode.Optional(), spec.ShellOnly, spec.IfEmpty("no ephemeral znodes")),
		RunE: func(cmd *cobra.Command, args []string) error {
			prefix := a.Shell.Path(append(args, "/")[0])
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				paths, err := conn.Ephemerals(ctx)
				if err != nil {
					return err
				}

				slices.SortFunc(paths, children.Compare)
				var all []ephemeralRow
				for _, path := range paths {
					if strings.HasPrefix(path, prefix) {
						all = append(all, ephemeralRow{path})
					}
				}

				return a.IO.Print(render.Table[ephemeralRow]{
					Rows: render.Rows(all),
					Columns: []render.Column[ephemeralRow]{
						{Name: "path", Cell: func(e ephemeralRow) any { return render.Path(e.Path) }},
					},
				})
			})
		},
	})
}
