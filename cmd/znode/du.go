package znode

import (
	"cmp"
	"context"
	"iter"
	"math"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/pathstats"
	"github.com/zooctl/zooctl/cmd/internal/report/termview"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/find"
)

func newDu(a *cli.App) *cobra.Command {
	var depth, limit int
	var summarize, withUnits, patterns bool

	cmd := &cobra.Command{
		Use:        "du [PATH…]",
		SuggestFor: []string{"size", "usage"},
		Short:      "Show which subtrees hold the most data",
		Long: `Find the subtrees that hold the most data, largest first.

PATH defaults to the root, or to the current znode in the shell.

--patterns groups similar paths into patterns such as /tables/*/log/*, and sorts the patterns by
znode count, highest first. Each znode is counted once. ` + pathstats.RulesHelp,
		Example: `  zooctl du /app
  zooctl du / --depth 3 --limit 20
  zooctl du /clickhouse --patterns --limit 10`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.ZeroOrMore(), spec.LikeUnixTool("du")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if depth < 0 {
				return cli.UsageErrorf(cmd, "--depth must not be negative")
			}
			if limit < 0 {
				return cli.UsageErrorf(cmd, "--limit must not be negative")
			}
			if summarize && cmd.Flags().Changed("depth") && depth != 0 {
				return cli.UsageErrorf(cmd, "-s and --depth cannot be used together")
			}

			if summarize {
				depth = 0
			} else if patterns && !cmd.Flags().Changed("depth") {
				depth = math.MaxInt
			}

			size := func(bytes int64) any {
				if withUnits && !a.Terminal {
					return render.Size(bytes).Text(true)
				}
				return render.Size(bytes)
			}

			return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var failures ops.Failures
				if patterns {
					roots, ancestor := pathstats.DisjointRoots(paths)
					all, err := pathstats.UsageByPattern(find.Subtrees(ctx, conn, roots, ops.ScanOptions{Stat: true, HideKeepers: true}, &failures), ancestor, depth)
					if err != nil {
						return err
					}
					return cmp.Or(a.Print(patternsTable(rowsOrFailures(limitRows(limit, render.Rows(all)), &failures), size)), failures.OrNil())
				}

				all, err := find.Usages(ctx, conn, paths, depth, &failures)
				if err != nil {
					return err
				}
				return cmp.Or(a.Print(render.Table[find.Usage]{Rows: rowsOrFailures(limitRows(limit, render.Rows(all)), &failures), Columns: []render.Column[find.Usage]{
					{Name: "size", Cell: func(u find.Usage) any { return size(u.Size) }},
					{Name: "znodes", Cell: func(u find.Usage) any { return u.Znodes }},
					{Name: "path", Cell: func(u find.Usage) any { return termview.Path(u.Path) }},
				}}), failures.OrNil())
			})
		},
	}

	cmd.Flags().IntVar(&depth, "depth", 1, "show subtrees down to `N` levels below PATH (alias: -d)")
	cmd.Flags().BoolVarP(&summarize, "summarize", "s", false, "show only the total of each PATH")
	cmd.Flags().BoolVar(&patterns, "patterns", false, "show totals by path pattern instead of by subtree; covers all levels unless --depth is given")
	addHumanReadableFlag(cmd, &withUnits)
	cmd.Flags().IntVar(&limit, "limit", 0, "show only the `N` largest entries")
	addSyncFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}

func patternsTable(rows iter.Seq2[pathstats.Usage, error], size func(int64) any) render.View {
	return render.Table[pathstats.Usage]{Rows: rows, Columns: []render.Column[pathstats.Usage]{
		{Name: "size", Cell: func(u pathstats.Usage) any { return size(u.Size) }},
		{Name: "znodes", Cell: func(u pathstats.Usage) any { return u.Znodes }},
		{Name: "pattern", Cell: func(u pathstats.Usage) any { return u.Pattern }},
	}}
}
