package znode

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
)

// usage is the size of a subtree.
type usage struct {
	Path   string `json:"path"`
	Size   int64  `json:"size"`   // bytes of data
	Znodes int    `json:"znodes"` // including the znode at Path
}

func newDu(a *cli.App) *cobra.Command {
	var depth, limit int
	cmd := &cobra.Command{
		Use:   "du [PATH…]",
		Short: "Show which subtrees hold the most data",
		Long: `Du adds up the bytes of data and the znodes in the subtree at PATH and in each
subtree below it, and prints the largest first. Without a PATH it measures the working
directory of the shell, or everything.` + patternHelp,
		Example: `  zooctl du /app
  zooctl du / --depth 3 --limit 20`,
		GroupID:           cli.GroupZnode,
		Annotations:       cli.Reads(),
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: a.CompletePaths(cli.ManyPaths),
		RunE: func(cmd *cobra.Command, args []string) error {
			if depth < 0 || limit < 0 {
				return cli.Misused(cmd, "--depth and --limit take no negative number")
			}
			return read(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var failures ops.Failures
				all, err := usages(ctx, conn, paths, depth, &failures)
				if err != nil {
					return err
				}
				return cmp.Or(a.Print(render.Table[usage]{Rows: orFailures(first(limit, render.Rows(all)), &failures), Columns: []render.Column[usage]{
					{Name: "size", Cell: func(u usage) any { return render.Size(u.Size) }},
					{Name: "znodes", Cell: func(u usage) any { return u.Znodes }},
					{Name: "path", Cell: func(u usage) any { return u.Path }},
				}}), failures.OrNil())
			})
		},
	}
	cmd.Flags().IntVar(&depth, "depth", 1, "show subtrees down to `N` levels below PATH")
	cmd.Flags().IntVar(&limit, "limit", 0, "show the `N` largest only")
	addSync(cmd)
	return cmd
}

// usages measures the subtrees at roots and, down to depth, those below. The largest come first.
func usages(ctx context.Context, conn *ops.Conn, roots []string, depth int, failures *ops.Failures) ([]usage, error) {
	var all []usage
	var open []int // the subtrees that the visited znode is in, by their index
	for v, err := range subtrees(ctx, conn, roots, ops.ScanOptions{Stat: true}, failures) {
		if err != nil {
			return nil, err
		}
		if v.Depth <= depth {
			open = append(open[:v.Depth], len(all))
			all = append(all, usage{Path: v.Path})
		}
		for _, i := range open {
			all[i].Size += int64(v.Stat.DataLength)
			all[i].Znodes++
		}
	}
	slices.SortStableFunc(all, func(x, y usage) int { return cmp.Or(cmp.Compare(y.Size, x.Size), cmp.Compare(y.Znodes, x.Znodes)) })
	return all, nil
}
