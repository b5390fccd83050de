package znode

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops"
)

// lsFlags are the flags of ls.
type lsFlags struct {
	listStyle
	recursive, listSelf, reverse, oneColumn bool
	order                                   string
	limit, depth                            int
	fromGlob                                bool // the paths were expanded from a glob
	rateLimited                             bool // --rate is set, so fetching Stats for colours would be too slow
}

// listStyle controls how a list of znodes is displayed.
type listStyle struct {
	fullPaths       bool // paths instead of names
	long, withUnits bool
}

func newLs(a *cli.App) *cobra.Command {
	var f lsFlags
	cmd := &cobra.Command{
		Use:        "ls [PATH…]",
		Aliases:    []string{"list", "children", "dir"},
		SuggestFor: []string{"keys", "scan", "kv", "ll"},
		Short:      "List the children of znodes",
		Long: `List the children of znodes. PATH defaults to the root, or to the current znode in the
shell.

When output is piped, ls prints one name per line. With -R or several paths, it prints full paths
instead. JSON output contains both names and paths, and -l adds the full Stat. With -s, the JSON
output is a single object that contains the children and the stats.

On a terminal, names are shown in columns and sorted naturally (node-2 before node-10). A "/" marks
a znode with children, and a "*" marks an ephemeral znode. URL-encoded names are decoded unless you
pass -o wide. With -l or a glob pattern, the terminal output shows the znode itself if it has no
children.`,
		Example: `  zooctl ls /app
  zooctl ls -l -R /app --sort size --limit 10`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.ZeroOrMore(), spec.LikeUnixTool("ls"), spec.IfEmpty("no children")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().BoolVarP(&f.recursive, "recursive", "R", false, "list the whole subtree (alias: -r)")
	cmd.Flags().IntVar(&f.depth, "depth", 0, "with -R, list `N` levels")
	cmd.Flags().BoolVarP(&f.long, "long", "l", false, "also show size, child count, version, time and owner")
	cmd.Flags().BoolVarP(&f.listSelf, "directory", "d", false, "list each PATH itself, not its children")
	cmd.Flags().BoolVarP(&f.oneColumn, "one-column", "1", false, "print one name per line, even on a terminal")
	cmd.Flags().BoolVar(&f.reverse, "reverse", false, "reverse the sort order")
	cmd.Flags().StringVar(&f.order, "sort", "name", "`KEY`: sort by "+orderNames()+", with the largest or newest first; -S sorts by size, and -t by modification time")
	spec.Choices(cmd.Flags(), "sort", slices.Sorted(maps.Keys(sortOrders))...)
	cmd.Flags().IntVar(&f.limit, "limit", 0, "list only the first `N` znodes")
	spec.AliasShorthand(cmd.Flags(), "recursive", "r")
	addHumanReadableFlag(cmd, &f.withUnits)
	addWatchFlag(a, cmd, f.watchKeys)
	addStatFlag(cmd)
	addSyncFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}

// run lists the children of the znodes that args name.
func (f *lsFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if err := f.validate(cmd); err != nil {
		return err
	}

	return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
		_, f.rateLimited = spec.RateOf(cmd)
		f.fromGlob = hasPattern(a, args, paths)
		f.fullPaths = f.recursive || f.listSelf || isList(a, args, paths)

		return f.list(ctx, a, cmd, conn, paths)
	})
}

// validate rejects invalid flags before zooctl connects.
func (f *lsFlags) validate(cmd *cobra.Command) error {
	_, knownOrder := sortOrders[f.order]
	hasDepth := cmd.Flags().Changed("depth")

	switch {
	case !knownOrder:
		return cli.UsageErrorf(cmd, "--sort %s: expected one of %s", f.order, orderNames())
	case f.limit < 0:
		return cli.UsageErrorf(cmd, "--limit must not be negative")
	case hasDepth && f.depth < 1:
		return cli.UsageErrorf(cmd, "--depth must be at least 1")
	case hasDepth && !f.recursive:
		return cli.UsageErrorf(cmd, "--depth requires -R")
	}
	return nil
}

// list prints the listing of paths. A path that cannot be read does not stop the others; its failure is
// returned at the end.
func (f *lsFlags) list(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn, paths []string) error {
	// If only names are needed, listing the children is the last request, so the same round trip can close
	// the session.
	needsStats := f.long || sortOrders[f.order] != nil || hasStatFlag(cmd) || isHumanOutput(a)
	if !f.recursive && !needsStats {
		ctx = lastReadContext(ctx, a, paths)
	}

	var failures ops.Failures
	found := rowsOrFailures(f.rows(ctx, a, conn, paths, &failures), &failures)

	if hasStatFlag(cmd) && display.IsStructured(a.IO.Output) {
		return cmp.Or(printWithStats(ctx, a, conn, found, paths), failures.OrNil())
	}

	err := a.IO.Print(f.view(ctx, a, conn, found))
	return cmp.Or(err, readAndPrintStatsIfRequested(ctx, a, cmd, conn, paths), failures.OrNil())
}

// rows returns the znodes to list, in order.
func (f *lsFlags) rows(ctx context.Context, a *cli.App, conn *ops.Conn, paths []string, failures *ops.Failures) iter.Seq2[ops.Entry, error] {
	found := f.walk(ctx, a, conn, paths, failures)
	if isHumanOutput(a) && !f.recursive {
		found = inNaturalOrder(found)
	}
	if compare := sortOrders[f.order]; compare != nil {
		found = sorted(found, compare)
	}
	if f.reverse {
		found = transformAll(found, func(all []ops.Entry) error { slices.Reverse(all); return nil })
	}
	return limitRows(f.limit, found)
}

func (f *lsFlags) walk(ctx context.Context, a *cli.App, conn *ops.Conn, paths []string, failures *ops.Failures) iter.Seq2[ops.Entry, error] {
	opts := ops.ScanOptions{Stat: f.long || sortOrders[f.order] != nil, Depth: 1, HidePlaceholders: true}
	if f.listSelf {
		var roots find.Filter
		roots.MaxDepth(0)
		return visitsToEntries(roots.Find(ctx, conn, paths, opts, failures))
	}

	if f.recursive {
		opts.Depth = f.depth
	}
	visits := find.Subtrees(ctx, conn, paths, opts, failures)

	if f.fromGlob && !isHumanOutput(a) && !f.recursive {
		return visitsToEntries(childrenWithLeafNotice(a, visits))
	}
	showsLeafItself := isHumanOutput(a) && !f.recursive && (f.long || f.fullPaths)
	if !showsLeafItself {
		return visitsToEntries(withoutRoots(visits))
	}

	return func(yield func(ops.Entry, error) bool) {
		for e, err := range visitsToEntries(childrenOrLeaf(visits)) {
			if e.Path == paths[0] { // show the full path, or the znode would look like a child
				e.Name = e.Path
			}
			if !yield(e, err) {
				return
			}
		}
	}
}

func (f *lsFlags) view(ctx context.Context, a *cli.App, conn *ops.Conn, found iter.Seq2[ops.Entry, error]) render.View {
	switch {
	case !isHumanOutput(a):
		return listingTable(found, f.listStyle)
	case f.long || f.recursive || f.oneColumn:
		hasStats := f.long || sortOrders[f.order] != nil
		if hasColours(a) && !f.rateLimited && !hasStats {
			found = withStatsIfShort(ctx, conn, found)
		}
		return listingTable(found, listStyle{fullPaths: f.fullPaths, long: f.long})
	}
	return namesView(withIndicators(ctx, a, conn, found), f.fullPaths)
}

// printWithStats prints the children and the Stats of their parents as one JSON or YAML document.
func printWithStats(ctx context.Context, a *cli.App, conn *ops.Conn, found iter.Seq2[ops.Entry, error], parents []string) error {
	children, err := collect(found)
	if err != nil {
		return err
	}
	stats, err := readStats(ctx, conn, parents)
	if err != nil {
		return err
	}
	return a.IO.Print(render.Silent{Value: map[string]any{"children": children, "stats": stats}})
}

// sortOrders maps each --sort key to its comparison function. A nil function keeps the scan order.
var sortOrders = map[string]func(x, y *ops.Stat) int{
	"name":     nil,
	"size":     func(x, y *ops.Stat) int { return cmp.Compare(y.DataLength, x.DataLength) },
	"children": func(x, y *ops.Stat) int { return cmp.Compare(y.NumChildren, x.NumChildren) },
	"version":  func(x, y *ops.Stat) int { return cmp.Compare(y.Version, x.Version) },
	"modified": func(x, y *ops.Stat) int { return cmp.Compare(y.Mzxid, x.Mzxid) },
	"created":  func(x, y *ops.Stat) int { return cmp.Compare(y.Czxid, x.Czxid) },
}

func orderNames() string { return strings.Join(slices.Sorted(maps.Keys(sortOrders)), ", ") }

// sorted sorts znodes by compare. Unreadable znodes come last.
func sorted(found iter.Seq2[ops.Entry, error], compare func(x, y *ops.Stat) int) iter.Seq2[ops.Entry, error] {
	return transformAll(found, func(all []ops.Entry) error {
		slices.SortStableFunc(all, func(x, y ops.Entry) int {
			if x.Stat == nil || y.Stat == nil {
				return cmp.Compare(btoi(x.Stat == nil), btoi(y.Stat == nil))
			}
			return compare(x.Stat, y.Stat)
		})
		return nil
	})
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// listingTable returns the table for a list of znodes.
func listingTable(entries iter.Seq2[ops.Entry, error], style listStyle) render.View {
	columns := []render.Column[ops.Entry]{{
		Name: "path",
		Cell: func(e ops.Entry) any {
			name := e.Name
			if style.fullPaths {
				name = e.Path
			}
			if colour := znodeNameStyle(e.Stat); colour != palette.Plain {
				return render.StyledPath{Path: name, Style: colour}
			}
			return render.Path(name)
		},
	}}

	if style.long {
		for _, c := range statColumns {
			columns = append(columns, render.Column[ops.Entry]{
				Name: c.name,
				Cell: func(e ops.Entry) any {
					if e.Stat == nil {
						return "-" // the znode is unreadable
					}
					cell := c.cell(e.Stat)
					if size, ok := cell.(render.Size); ok && style.withUnits {
						return size.Text(true)
					}
					return cell
				},
			})
		}
	}

	return render.Table[ops.Entry]{Rows: entries, Columns: columns}
}

// statColumns are the Stat columns of ls -l.
var statColumns = []struct {
	name string
	cell func(*ops.Stat) any
}{
	{"size", func(s *ops.Stat) any { return render.Size(s.DataLength) }},
	{"children", func(s *ops.Stat) any { return s.NumChildren }},
	{"version", func(s *ops.Stat) any { return s.Version }},
	{"modified", func(s *ops.Stat) any { return s.Modified() }},
	{"owner", func(s *ops.Stat) any { return cli.OwnerOf(s) }},
}
