package znode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/ops/acl"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
)

func newACLWhy(a *cli.App) *cobra.Command {
	var as []string

	cmd := &cobra.Command{
		Use:        "why PATH [--as SCHEME:ID]",
		Aliases:    []string{"explain"},
		SuggestFor: []string{"check", "can-i"},
		Short:      "Explain what an identity may do with a znode, and why",
		Long: `Find out what a client may do with a znode, and which ACL entry allows it.

Without --as, zooctl explains the permissions of the current session. Permission to delete a znode
comes from the parent's ACL. The superuser bypasses all ACLs.

To read the two ACLs, the session needs the r or the a permission on the znode and on its parent.`,
		Example: `  zooctl acl why /app/config --as digest:bob
  zooctl acl why /app/config --as ip:10.1.2.3`,
		Annotations: spec.Reads(spec.Znode),
		RunE: func(cmd *cobra.Command, args []string) error {
			ids, err := parseIdentities(a, cmd, "--as: ", as)
			if err != nil {
				return err
			}
			as = nil
			for _, id := range ids {
				as = append(as, id.StoredForms()...)
			}

			path := a.Shell.Path(args[0])
			return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				if len(as) == 0 {
					own, err := conn.WhoAmI(ctx)
					if err != nil {
						return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err, Hint: "specify an identity with --as SCHEME:ID"}
					}
					for _, i := range own {
						as = append(as, i.Scheme+":"+i.ID)
					}
				}

				all, err := acl.Explain(ctx, conn, path, as)
				if err != nil {
					return explainUnreadableACL(ctx, conn, path, err)
				}
				return cmp.Or(recordIdentityMatches(ctx, conn, a.IO.Selectors(cmd), path, ids), a.IO.Print(permissionsTable(all)))
			})
		},
	}

	cmd.Flags().StringArrayVar(&as, "as", nil, "`SCHEME:ID`: the identity to explain; may be repeated")

	return cmd
}

// explainUnreadableACL adds the missing permissions to err if the session may not read the ACL of path or its parent.
func explainUnreadableACL(ctx context.Context, conn *ops.Conn, path string, err error) error {
	bad, ok := errors.AsType[*ops.Error](err)
	if !ok || !errors.Is(err, ops.ErrNoAuth) {
		return err
	}

	// Servers that reject the session itself return the same error. They also reject a sync, which no ACL restricts.
	if conn.Sync(ctx, "/") != nil {
		return err
	}

	unreadable := "the znode's ACL"
	if bad.Path != path {
		unreadable = "the ACL of this parent, which decides who may delete " + path
	}
	reason := fmt.Errorf("%w: the session has neither the r (read) nor the a (admin) permission, so it cannot read %s", bad.Err, unreadable)
	return &ops.Error{Op: bad.Op, Path: bad.Path, Err: reason}
}

func permissionsTable(all []acl.Permit) render.View {
	return render.Table[acl.Permit]{
		Rows: render.Rows(all),
		Columns: []render.Column[acl.Permit]{
			{Name: "action", Cell: func(p acl.Permit) any { return p.Action }},
			{Name: "allowed", Cell: func(p acl.Permit) any { return yesOrNo(p.Allowed) }},
			{Name: "znode", Cell: func(p acl.Permit) any { return render.Path(p.Znode) }},
			{Name: "entry", Cell: func(p acl.Permit) any { return cmp.Or(p.Entry, "-") }},
		},
	}
}

// recordIdentityMatches records which of ids appear in the ACL of a znode or its parent. tally later warns
// about those that do not, since they may be typos.
func recordIdentityMatches(ctx context.Context, conn *ops.Conn, tally *selector.Tally, path string, ids []aclparse.Identity) error {
	if len(ids) == 0 {
		return nil
	}
	found, err := conn.ACLs(ctx, []string{path, ops.Parent(path)})
	if err != nil {
		return err
	}

	for _, id := range ids {
		hits := tally.Add(fmt.Sprintf("no entry of %s or its parent names %v", path, id))
		if slices.ContainsFunc(slices.Concat(found[0].ACL, found[1].ACL), id.IsCoveredBy) {
			hits.Hit()
		}
	}
	return nil
}
