package znode

import (
	"cmp"
	"context"
	"strings"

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

// aclEntry is an entry of an ACL in JSON and YAML.
type aclEntry struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

// znodeACL is the ACL of a znode in JSON and YAML.
type znodeACL struct {
	Path    string     `json:"path"`
	Version int32      `json:"version"`
	ACL     []aclEntry `json:"acl"`
}

func controlOf(l acl.List) znodeACL {
	c := znodeACL{Path: l.Path, Version: l.Version, ACL: []aclEntry{}}
	for _, e := range l.Entries {
		c.ACL = append(c.ACL, aclEntry{e.Scheme, e.ID, ops.FormatPerms(e.Perms)})
	}
	return c
}

// aclFlags say which ACLs a command changes.
type aclFlags struct {
	recursive, dryRun bool
	version           int32
}

func (f *aclFlags) add(cmd *cobra.Command, recursive string) {
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "r", false, recursive+"; -R is the same")
	alsoLetter(cmd.Flags(), "recursive", "R")
	cmd.Flags().Int32VarP(&f.version, "aversion", "v", ops.Any, "only if the aversion of the znode is `N`; -1 is any")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "change nothing, and print the ACLs that would be new")
	addStat(cmd)
}

// changeACLs replaces the ACLs of znodes by what edit makes of them.
func changeACLs(a *cli.App, cmd *cobra.Command, paths []string, which aclFlags, edit acl.Edit) error {
	g, err := gateFor(a, cmd, which.dryRun)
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
	if which.dryRun {
		lists, err := g.PreviewACLs(matches, which.recursive, which.version, edit)
		if err := failures.AddAll(err); err != nil {
			return err
		}
		return cmp.Or(printNewACLs(a, lists), failures.OrNil())
	}
	changed, err := g.ChangeACLs(matches, which.recursive, which.version, edit)
	if err := failures.AddAll(err); err != nil {
		return err
	}
	var all []znodeACL
	for _, c := range changed {
		all = append(all, controlOf(c.List))
	}
	return g.Do(func(ctx context.Context, conn *ops.Conn) error {
		return cmp.Or(a.Print(render.Silent{Value: all}), readStatIfAsked(ctx, a, cmd, conn, matches), failures.OrNil())
	})
}

func printNewACLs(a *cli.App, lists []acl.List) error {
	var all []znodeACL
	for _, l := range lists {
		all = append(all, controlOf(l))
	}
	return a.Print(render.Table[znodeACL]{Rows: render.Rows(all), Columns: []render.Column[znodeACL]{
		{Name: "path", Cell: func(c znodeACL) any { return c.Path }},
		{Name: "acl", Cell: func(c znodeACL) any {
			var entries []string
			for _, e := range c.ACL {
				entries = append(entries, e.Scheme+":"+e.ID+":"+e.Perms)
			}
			return strings.Join(entries, ",")
		}},
	}})
}
