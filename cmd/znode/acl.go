package znode

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/acl"
	"github.com/zooctl/zooctl/ops/find"
)

func newACL(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:        "acl",
		Aliases:    []string{"acls"},
		SuggestFor: []string{"chmod", "chown", "permissions"},
		Short:      "Show and change access control lists",
		Long: `Control who may read and change znodes.

A znode does not inherit the access control list (ACL) of its parent. An ENTRY of an ACL is
SCHEME:ID:PERMISSIONS, and without the last part gives all permissions: c(reate), d(elete), r(ead),
w(rite) and a(dmin).

  world:anyone:r       every client may read
  ip:10.0.0.0/8:rw     this network may read and write
  auth::cdrwa          the identities of this session may do everything
  digest:bob:@FILE:rw  bob, with the password in FILE; or digest:bob:env:VAR

With digest:bob alone, zooctl asks for the password. Only its hash is sent.`,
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
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "r", false, "include everything below; -R is the same")
	spec.AliasShorthand(cmd.Flags(), "recursive", "R")
	cmd.Flags().Int32VarP(&f.version, "aversion", "v", ops.Any, "only if the znode's aversion is `N`; -1 is any")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "print the new ACLs, and change nothing")
	addStatFlag(cmd)
	spec.RateFlag(cmd)
}

// changeACLs applies edit to the ACLs of the znodes that match paths.
func changeACLs(a *cli.App, cmd *cobra.Command, paths []string, aclOpts aclFlags, edit acl.Edit) error {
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
		return cmp.Or(a.Print(render.Silent{Value: all}), readAndPrintStatsIfRequested(ctx, a, cmd, conn, matches), failures.OrNil())
	})
}

func printNewACLs(a *cli.App, changed []acl.Changed) error {
	var all []znodeACL
	for _, c := range changed {
		if !slices.Equal(c.Old, c.Entries) {
			all = append(all, toZnodeACL(c.List))
		}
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
