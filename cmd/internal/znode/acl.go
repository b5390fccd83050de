package znode

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/ops/acl"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/ops"
)

func newACL(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:        "acl",
		Aliases:    []string{"acls"},
		SuggestFor: []string{"chmod", "chown", "permissions"},
		Short:      "Show and change access control lists",
		Long: `Control who may read and change znodes.

Each znode has its own access control list (ACL), which does not protect its children. When zooctl
creates a znode below a restricted parent, it copies the parent's ACL.

Each ENTRY in an ACL has the form SCHEME:ID:PERMISSIONS. The permissions are c (create), d (delete),
r (read), w (write) and a (admin). If you omit PERMISSIONS, the entry grants all of them.

  world:anyone:r       every client may read
  ip:10.0.0.0/8:rw     clients in this network may read and write
  auth::cdrwa          the users you are authenticated as have all permissions
  digest:bob:@FILE:rw  bob may read and write; the password is read from FILE (or use env:VAR)

If you write only digest:bob, zooctl prompts for the password. Only the password hash is sent to
ZooKeeper.`,
		GroupID: cli.GroupZnode,
	}, newACLGet(a), newACLSet(a), newACLAdd(a), newACLRm(a), newACLWhy(a))
}

// aclEntry is the JSON and YAML output for one ACL entry.
type aclEntry struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

// znodeACL is the JSON and YAML output for one znode's ACL.
type znodeACL struct {
	Path    string     `json:"path"`
	Version int32      `json:"version"`
	ACL     []aclEntry `json:"acl"`
}

func toZnodeACL(l acl.List) znodeACL {
	c := znodeACL{Path: l.Path, Version: l.Version, ACL: []aclEntry{}}
	for _, e := range l.Entries {
		c.ACL = append(c.ACL, aclEntry{e.Scheme, e.ID, ops.FormatPerms(e.Perms)})
	}
	return c
}

// aclFlags holds the flags shared by the commands that change ACLs.
type aclFlags struct {
	recursive, dryRun bool
	version           int32
}

func (f *aclFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "r", false, "also change the ACLs of all descendants (alias: -R)")
	spec.AliasShorthand(cmd.Flags(), "recursive", "R")
	cmd.Flags().Int32VarP(&f.version, "aversion", "v", ops.Any, "make the change only if the ACL version (aversion) is `N`; -1 matches any version")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "print the new ACLs without applying them")
	addStatFlag(cmd)
	spec.RateFlag(cmd)
}

// changeACLs applies edit to the ACLs of the znodes that match paths.
func changeACLs(a *cli.App, cmd *cobra.Command, paths []string, aclOpts aclFlags, edit acl.Edit) error {
	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}

	var matches []string
	var failures ops.Failures
	err = g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
		matches, failures, err = find.Matches(ctx, conn, patternsOf(a, paths))
		return err
	})
	if err != nil {
		return err
	}

	changed, err := g.ChangeACLs(matches, aclOpts.recursive, aclOpts.version, edit)
	if err := failures.AddAll(err); err != nil {
		return err
	}
	if aclOpts.dryRun {
		return cmp.Or(printNewACLs(a, changed), failures.OrNil())
	}

	var all []znodeACL
	for _, c := range changed {
		all = append(all, toZnodeACL(c.List))
	}
	return g.Do(func(ctx context.Context, conn *ops.Conn) error {
		return cmp.Or(a.IO.Print(render.Silent{Value: all}), readAndPrintStatsIfRequested(ctx, a, cmd, conn, matches), failures.OrNil())
	})
}

func printNewACLs(a *cli.App, changed []acl.Changed) error {
	var all []znodeACL
	for _, c := range changed {
		if !slices.Equal(c.Old, c.Entries) {
			all = append(all, toZnodeACL(c.List))
		}
	}

	return a.IO.Print(render.Table[znodeACL]{
		Rows: render.Rows(all),
		Columns: []render.Column[znodeACL]{
			{Name: "path", Cell: func(c znodeACL) any { return render.Path(c.Path) }},
			{
				Name: "acl",
				Cell: func(c znodeACL) any {
					var entries []string
					for _, e := range c.ACL {
						entries = append(entries, e.Scheme+":"+e.ID+":"+e.Perms)
					}
					return strings.Join(entries, ",")
				},
			},
		},
	})
}
