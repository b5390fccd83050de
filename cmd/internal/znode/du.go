package znode

import (
	"cmp"
	"context"
	"iter"
	"math"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/pathstats"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/ops"
)

// duFlags holds the flags of du.
type duFlags struct {
	depth, limit                   int
	summarize, withUnits, patterns bool
}

func newDu(a *cli.App) *cobra.Command {
	var f duFlags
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
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().IntVar(&f.depth, "depth", 1, "show subtrees down to `N` levels below PATH (alias: -d)")
	cmd.Flags().BoolVarP(&f.summarize, "summarize", "s", false, "show only the total of each PATH")
	cmd.Flags().BoolVar(&f.patterns, "patterns", false, "show totals by path pattern instead of by subtree; covers all levels unless --depth is given")
	addHumanReadableFlag(cmd, &f.withUnits)
	cmd.Flags().IntVar(&f.limit, "limit", 0, "show only the `N` largest entries")
	addSyncFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}

// run prints the space that the subtrees in args use.
func (f *duFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if f.depth < 0 {
		return cli.UsageErrorf(cmd, "--depth must not be negative")
	}
	if f.limit < 0 {
		return cli.UsageErrorf(cmd, "--limit must not be negative")
	}
	if f.summarize && cmd.Flags().Changed("depth") && f.depth != 0 {
		return cli.UsageErrorf(cmd, "-s and --depth cannot be used together")
	}

	if f.summarize {
		f.depth = 0
	} else if f.patterns && !cmd.Flags().Changed("depth") {
		f.depth = math.MaxInt
	}

	return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
		if f.patterns {
			return f.printByPattern(ctx, a, conn, paths)
		}
		return f.printBySubtree(ctx, a, conn, paths)
	})
}

// printBySubtree prints one row for each subtree.
func (f *duFlags) printBySubtree(ctx context.Context, a *cli.App, conn *ops.Conn, paths []string) error {
	var failures ops.Failures
	all, err := find.Usages(ctx, conn, paths, f.depth, &failures)
	if err != nil {
		return err
	}

	rows := rowsOrFailures(limitRows(f.limit, render.Rows(all)), &failures)
	err = a.IO.Print(render.Table[find.Usage]{
		Rows: rows,
		Columns: []render.Column[find.Usage]{
			{Name: "size", Cell: func(u find.Usage) any { return f.sizeCell(a, u.Size) }},
			{Name: "znodes", Cell: func(u find.Usage) any { return u.Znodes }},
			{Name: "path", Cell: func(u find.Usage) any { return render.Path(u.Path) }},
		},
	})
	return cmp.Or(err, failures.OrNil())
}

// printByPattern prints one row for each path pattern.
func (f *duFlags) printByPattern(ctx context.Context, a *cli.App, conn *ops.Conn, paths []string) error {
	var failures ops.Failures
	roots, ancestor := pathstats.DisjointRoots(paths)
	visits := find.Subtrees(ctx, conn, roots, ops.ScanOptions{Stat: true, HidePlaceholders: true}, &failures)
	all, err := pathstats.UsageByPattern(visits, ancestor, f.depth)
	if err != nil {
		return err
	}

	rows := rowsOrFailures(limitRows(f.limit, render.Rows(all)), &failures)
	err = a.IO.Print(patternsTable(rows, func(bytes int64) any { return f.sizeCell(a, bytes) }))
	return cmp.Or(err, failures.OrNil())
}

// sizeCell returns the table cell for a number of bytes.
func (f *duFlags) sizeCell(a *cli.App, bytes int64) any {
	if f.withUnits && !a.IO.Terminal {
		return render.Size(bytes).Text(true)
	}
	return render.Size(bytes)
}

func patternsTable(rows iter.Seq2[pathstats.Usage, error], size func(int64) any) render.View {
	return render.Table[pathstats.Usage]{
		Rows: rows,
		Columns: []render.Column[pathstats.Usage]{
			{Name: "size", Cell: func(u pathstats.Usage) any { return size(u.Size) }},
			{Name: "znodes", Cell: func(u pathstats.Usage) any { return u.Znodes }},
			{Name: "pattern", Cell: func(u pathstats.Usage) any { return u.Pattern }},
		},
	}
}
