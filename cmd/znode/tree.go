package znode

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
)

// branch is a znode of a tree in JSON and YAML.
type branch struct {
	Path     string    `json:"path"`
	Name     string    `json:"name"`
	Size     *int32    `json:"size,omitempty"` // only with --long, like Hidden
	Hidden   int32     `json:"hidden,omitempty"`
	Children []*branch `json:"children,omitempty"`
}

func newTree(a *cli.App) *cobra.Command {
	var opts ops.WalkOptions
	cmd := &cobra.Command{
		Use:   "tree [PATH]",
		Short: "Draw a znode with all below it",
		Long: `Tree draws a znode and the subtree below it. Without a path it draws the
working directory of the shell, or everything. With -l it adds the size of each value,
and at the last level of --depth the number of children that are not drawn. JSON has the
same shape.`,
		Example: `  zooctl tree /app
  zooctl tree --depth 2 -l /`,
		GroupID:           cli.GroupZnode,
		Annotations:       cli.Reads(),
		Args:              cli.Between(0, 1),
		ValidArgsFunction: a.CompletePaths(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if opts.Depth < 0 {
				return cli.Misused(cmd, "--depth: a number is negative")
			}
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				if err := syncIfAsked(ctx, cmd, conn); err != nil {
					return err
				}
				top, err := conn.Walk(ctx, a.Paths(args)[0], opts)
				if top == nil || len(top.Children) == 0 && err != nil {
					return err
				}
				root := branchOf(top)
				root.Name = root.Path // the others are below it
				return cmp.Or(a.Print(render.Tree[*branch]{
					Root: root, Label: func(b *branch) string { return b.label(a.Terminal) }, Children: func(b *branch) []*branch { return b.Children },
				}), err)
			})
		},
	}
	cmd.Flags().IntVar(&opts.Depth, "depth", 0, "draw `N` levels; 0 is all")
	cmd.Flags().BoolVarP(&opts.Stat, "long", "l", false, "with the size of each value")
	addSync(cmd)
	return cmd
}

func branchOf(e *ops.Entry) *branch {
	b := &branch{Path: e.Path, Name: e.Name}
	if e.Stat != nil {
		b.Size = &e.Stat.DataLength
		if len(e.Children) == 0 {
			b.Hidden = e.Stat.NumChildren
		}
	}
	for _, c := range e.Children {
		b.Children = append(b.Children, branchOf(c))
	}
	return b
}

func (b *branch) label(terminal bool) string {
	label := b.Name
	if b.Size != nil {
		label += "  " + render.Size(*b.Size).Text(terminal)
	}
	if b.Hidden > 0 {
		label += fmt.Sprintf("  +%d", b.Hidden)
	}
	return label
}
