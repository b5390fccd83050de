package znode

import (
	"cmp"
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

// znodeCount is the number of descendants of a znode.
type znodeCount struct {
	Path   string `json:"path"`
	Znodes int    `json:"znodes"`
}

func newCount(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "count [PATH…]",
		SuggestFor: []string{"dbsize", "wc"},
		Short:      "Count the znodes below a path",
		Long: `Count the znodes below PATH, at all levels.

PATH defaults to the root, or to the current znode in the shell.

When you store a value on a lock's path, zooctl may add a placeholder child named zooctl_keep__… to
prevent ZooKeeper from deleting that path. Placeholders are not counted. To find placeholders deeper
than the direct children of PATH, zooctl scans at most ` + strconv.Itoa(children.MaxScannedZnodes) + ` znodes
(or the --rate value, if lower). In a larger subtree, the count includes the deeper placeholders.

With more than ten paths and no --rate, zooctl also scans up to 100 znodes below each path, so
that it can count the small subtrees together.`,
		Example: `  zooctl count /app
  zooctl count '/brokers/*'`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.ZeroOrMore()),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var all []znodeCount
				var failures ops.Failures
				counter := children.Counter{Walkable: children.MaxScannedZnodes}
				// With a rate limit, one count is faster than a walk.
				if rate, _ := spec.RateOf(cmd); rate > 0 {
					counter.Walkable = min(rate, counter.Walkable)
				} else if err := counter.Prefetch(ctx, conn, paths); err != nil {
					return err
				}

				for _, path := range paths {
					n, err := counter.Count(ctx, conn, path)
					if err == nil {
						all = append(all, znodeCount{path, n})
					} else if err = failures.AddAll(err); err != nil {
						return err
					}
				}

				if !isList(a, args, paths) && len(all) == 1 {
					return a.IO.Print(render.Text{Text: strconv.Itoa(all[0].Znodes), Value: all[0]})
				}
				return cmp.Or(a.IO.Print(render.Table[znodeCount]{
					Rows: rowsOrFailures(render.Rows(all), &failures),
					Columns: []render.Column[znodeCount]{
						{Name: "znodes", Cell: func(p znodeCount) any { return p.Znodes }},
						{Name: "path", Cell: func(p znodeCount) any { return render.Path(p.Path) }},
					},
				}), failures.OrNil())
			})
		},
	}

	addSyncFlag(cmd)
	spec.RateFlag(cmd)

	return cmd
}
