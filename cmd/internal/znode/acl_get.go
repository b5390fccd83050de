package znode

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/ops/acl"
	"github.com/zooctl/zooctl/ops"
)

func newACLGet(a *cli.App) *cobra.Command {
	recursive := false

	cmd := &cobra.Command{
		Use:     "get PATH…",
		Aliases: []string{"ls", "list", "show"},
		Short:   "Print the ACLs of znodes",
		Long: `Print the ACLs of znodes, one entry per line, in the form that 'acl set' takes.

Servers hide password hashes from clients without the admin permission.`,
		Example: `  zooctl acl get /app
  zooctl acl get -r /app`,
		Annotations: spec.Reads(spec.Pattern.OneOrMore()),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var all []znodeACL
				var failures ops.Failures
				lists, err := acl.Read(ctx, conn, paths, recursive, &failures)
				for _, l := range lists {
					all = append(all, toZnodeACL(l))
				}
				if err != nil || len(all) == 0 {
					return cmp.Or(err, failures.OrNil())
				}

				return cmp.Or(a.IO.Print(aclView(all, recursive || isList(a, args, paths))), readAndPrintStatsIfRequested(ctx, a, cmd, conn, paths), failures.OrNil())
			})
		},
	}

	cmd.Flags().BoolVarP(&recursive, "recursive", "r", false, "also print the ACLs of all descendants")
	addStatFlag(cmd)
	addSyncFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}

// aclView renders one row per ACL entry, with a path column if withPath is true.
func aclView(all []znodeACL, withPath bool) render.View {
	type row struct{ path, entry string }
	var rows []row
	for _, c := range all {
		for _, e := range c.ACL {
			rows = append(rows, row{c.Path, e.Scheme + ":" + e.ID + ":" + e.Perms})
		}
	}

	columns := []render.Column[row]{{Name: "entry", Cell: func(r row) any { return r.entry }}}
	var value any = all[0]
	if withPath {
		value = all
		columns = slices.Insert(columns, 0, render.Column[row]{Name: "path", Cell: func(r row) any { return render.Path(r.path) }})
	}

	return render.Listed[row]{Value: value, Rows: render.Rows(rows), Columns: columns}
}
