package znode

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/ops"
)

func newQuotaGet(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "get [PATH]",
		Aliases: []string{"ls", "list", "show", "status"},
		Short:   "Show quotas and their usage",
		Long: `Show the limits and current usage of the quotas at and below PATH. Without PATH, show all
quotas.

Exit codes:
  1   there is no quota`,
		Example: `  zooctl quota get /app
  zooctl quota get -o json`,
		Annotations: spec.Reads(spec.Znode.Optional(), spec.ExitCodes(exit.No), spec.IfEmpty("no quota")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				if err := syncIfRequested(ctx, cmd, conn); err != nil {
					return err
				}

				path := a.Shell.Paths(args)[0]
				if _, err := conn.Stat(ctx, path); err != nil {
					return err
				}
				all, err := conn.Quotas(ctx, path)
				if err != nil {
					return err
				}

				if err := a.IO.Print(quotaTable(all)); err != nil || len(all) > 0 {
					return err
				}
				return cli.Reported(exit.No)
			})
		},
	}

	addSyncFlag(cmd)

	return cmd
}

func quotaTable(all []ops.Quota) render.View {
	number := func(n int64) any {
		if n < 0 {
			return "-"
		}
		return strconv.FormatInt(n, 10)
	}
	size := func(n int64) any {
		if n < 0 {
			return "-"
		}
		return render.Size(n)
	}

	return render.Table[ops.Quota]{
		Rows: render.Rows(all),
		Columns: []render.Column[ops.Quota]{
			{Name: "path", Cell: func(q ops.Quota) any { return render.Path(q.Path) }},
			{Name: "znodes", Cell: func(q ops.Quota) any { return number(q.Znodes) }},
			{Name: "soft", Cell: func(q ops.Quota) any { return number(q.SoftZnodes) }},
			{Name: "hard", Cell: func(q ops.Quota) any { return number(q.HardZnodes) }},
			{Name: "size", Cell: func(q ops.Quota) any { return size(q.Bytes) }},
			{Name: "soft", Cell: func(q ops.Quota) any { return size(q.SoftBytes) }},
			{Name: "hard", Cell: func(q ops.Quota) any { return size(q.HardBytes) }},
		},
	}
}
