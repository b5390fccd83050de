package znode

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/acl"
	"github.com/zooctl/zooctl/ops/find"
)

func newACL(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "acl",
		Short: "Show and change access control lists",
		Long: `Acl shows and changes access control lists (ACLs). A znode does not inherit the ACL of its
parent.`,
		GroupID: cli.GroupZnode,
	}, newACLGet(a), newACLSet(a), newACLAdd(a), newACLRm(a), newACLWhy(a))
}

// access is an entry of an ACL in JSON and YAML.
type access struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

// control is the ACL of a znode in JSON and YAML.
type control struct {
	Path    string   `json:"path"`
	Version int32    `json:"version"`
	ACL     []access `json:"acl"`
}

func controlOf(l acl.List) control {
	c := control{Path: l.Path, Version: l.Version, ACL: []access{}}
	for _, e := range l.Entries {
		c.ACL = append(c.ACL, access{e.Scheme, e.ID, ops.FormatPerms(e.Perms)})
	}
	return c
}

// aclFlags say which ACLs a command changes.
type aclFlags struct {
	recursive bool
	version   int32
}

func (f *aclFlags) add(cmd *cobra.Command, recursive string) {
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "r", false, recursive+"; -R is the same")
	alsoLetter(cmd.Flags(), "recursive", "R")
	cmd.Flags().Int32VarP(&f.version, "aversion", "v", ops.Any, "only if the aversion of the znode is `N`; -1 is any")
	addStat(cmd)
}

// changeACLs replaces the ACLs of znodes by what edit makes of them.
func changeACLs(a *cli.App, cmd *cobra.Command, paths []string, which aclFlags, edit acl.Edit) error {
	g, err := a.OpenGate(cmd)
	if err != nil {
		return err
	}
	var matches []string
	var failures ops.Failures
	err = g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
		matches, failures, err = find.Matches(ctx, conn, paths)
		return err
	})
	if err != nil {
		return err
	}
	changed, err := g.ChangeACLs(matches, which.recursive, which.version, edit)
	if err := failures.AddAll(err); err != nil {
		return err
	}
	var all []control
	for _, c := range changed {
		all = append(all, controlOf(c.List))
	}
	return g.Do(func(ctx context.Context, conn *ops.Conn) error {
		return cmp.Or(a.Print(render.Silent{Value: all}), readStatIfAsked(ctx, a, cmd, conn, matches), failures.OrNil())
	})
}
