package znode

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/find"
)

func newLs(a *cli.App) *cobra.Command {
	var recursive, long bool
	var order string
	var limit int
	cmd := &cobra.Command{
		Use:   "ls [PATH…]",
		Short: "List the children of znodes",
		Long: `Ls prints the name of each child of a znode, one to a line, in name order.
Where the names alone would not tell, with -R or several paths, it prints full
paths. Without a path it lists the working directory of the shell, or the root.

On a terminal the names are in columns, with node-2 before node-10. A parent ends with "/"
and an ephemeral znode with "*". Encoded URLs are decoded; -o wide shows names as stored.

--sort puts the largest or newest first. JSON has both path and name, and with -l the
whole Stat. With -s it is one object of children and stats.` + patternHelp,
		Example: `  zooctl ls /app
  zooctl ls -R -l /app --sort size --limit 10`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.ZeroOrMore(), spec.Walks),
		RunE: func(cmd *cobra.Command, args []string) error {
			compare, known := orders[order]
			switch {
			case !known:
				return cli.UsageErrorf(cmd, "--sort %s: want one of %s", order, orderNames())
			case limit < 0:
				return cli.UsageErrorf(cmd, "--limit: a number is negative")
			}
			return read(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				opts := ops.ScanOptions{Stat: long || compare != nil, Depth: 1}
				if recursive {
					opts.Depth = 0
				}
				var failures ops.Failures
				found := entries(below(find.Subtrees(ctx, conn, paths, opts, &failures)))
				if forPeople(a) && !recursive {
					found = inNaturalOrder(found)
				}
				if compare != nil {
					found = sorted(found, compare)
				}
				found = orFailures(first(limit, found), &failures)
				full := recursive || isList(a, args, paths)
				view := listing(found, full, long)
				switch {
				case asksForStat(cmd) && (a.Output == "json" || a.Output == "yaml"):
					return cmp.Or(printWithStats(ctx, a, conn, found, paths), failures.OrNil())
				case forPeople(a) && (long || recursive):
					view = listing(withReadableNames(found), full, long)
				case forPeople(a):
					view = marked(withReadableNames(withMarks(ctx, a, conn, found)), full)
				}
				err := a.Print(view)
				return cmp.Or(err, readStatIfAsked(ctx, a, cmd, conn, paths), failures.OrNil())
			})
		},
	}
	cmd.Flags().BoolVarP(&recursive, "recursive", "R", false, "list the whole subtree; -r is the same")
	cmd.Flags().BoolVarP(&long, "long", "l", false, "with size, number of children, version, time of change and owner")
	cmd.Flags().StringVar(&order, "sort", "name", "in the order of `WHAT`: "+orderNames())
	spec.Choices(cmd.Flags(), "sort", slices.Sorted(maps.Keys(orders))...)
	cmd.Flags().IntVar(&limit, "limit", 0, "list the first `N` only")
	alsoLetter(cmd.Flags(), "recursive", "r")
	addStat(cmd)
	addSync(cmd)
	return cmd
}

// printWithStats prints a list and the Stat of its parents as one document.
func printWithStats(ctx context.Context, a *cli.App, conn *ops.Conn, found iter.Seq2[ops.Entry, error], parents []string) error {
	children, err := collect(found)
	if err != nil {
		return err
	}
	stats, err := readStats(ctx, conn, parents)
	if err != nil {
		return err
	}
	return a.Print(render.Silent{Value: map[string]any{"children": children, "stats": stats}})
}

// alsoLetter gives a flag a second letter.
func alsoLetter(flags *pflag.FlagSet, name, letter string) {
	flags.VarPF(flags.Lookup(name).Value, "also-"+name, letter, "").Hidden = true
	flags.Lookup("also-" + name).NoOptDefVal = "true"
}

// orders compare znodes for --sort. Nil is the order in which they are found.
var orders = map[string]func(x, y *ops.Stat) int{
	"name":     nil,
	"size":     func(x, y *ops.Stat) int { return cmp.Compare(y.DataLength, x.DataLength) },
	"children": func(x, y *ops.Stat) int { return cmp.Compare(y.NumChildren, x.NumChildren) },
	"version":  func(x, y *ops.Stat) int { return cmp.Compare(y.Version, x.Version) },
	"modified": func(x, y *ops.Stat) int { return cmp.Compare(y.Mzxid, x.Mzxid) },
	"created":  func(x, y *ops.Stat) int { return cmp.Compare(y.Czxid, x.Czxid) },
}

func orderNames() string { return strings.Join(slices.Sorted(maps.Keys(orders)), ", ") }

// sorted puts znodes in order. Those that may not be read come last.
func sorted(found iter.Seq2[ops.Entry, error], compare func(x, y *ops.Stat) int) iter.Seq2[ops.Entry, error] {
	return asAWhole(found, func(all []ops.Entry) error {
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

// listing returns the table for a list of znodes.
func listing(entries iter.Seq2[ops.Entry, error], full, long bool) render.View {
	columns := []render.Column[ops.Entry]{{Name: "path", Cell: func(e ops.Entry) any {
		if full {
			return e.Path
		}
		return e.Name
	}}}
	if long {
		for _, c := range statColumns {
			columns = append(columns, render.Column[ops.Entry]{Name: c.name, Cell: func(e ops.Entry) any {
				if e.Stat == nil {
					return "-" // it may not be read
				}
				return c.cell(e.Stat)
			}})
		}
	}
	return render.Table[ops.Entry]{Rows: entries, Columns: columns}
}

// statColumns are the parts of a Stat in a long list.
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
