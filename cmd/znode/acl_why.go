package znode

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// permit says whether something is allowed, and why.
type permit struct {
	Action  string `json:"action"`
	Allowed bool   `json:"allowed"`
	Znode   string `json:"znode"`           // the znode whose ACL decides
	Entry   string `json:"entry,omitempty"` // the entry that grants the permission
}

func newACLWhy(a *cli.App) *cobra.Command {
	var as []string
	cmd := &cobra.Command{
		Use:   "why PATH [--as SCHEME:ID]",
		Short: "Explain what an identity may do with a znode, and which entry allows it",
		Long: `Why shows what a client with the identities --as may do with the znode at PATH, and the
entry of an ACL that allows it. Without --as it explains the permissions of this session.
The permission to delete the znode is in the ACL of its parent.

The super user may do everything, whatever an ACL says.`,
		Example: `  zooctl acl why /app/config --as digest:bob
  zooctl acl why /app/config --as ip:10.1.2.3`,
		Annotations:       cli.Reads(),
		Args:              cli.Exactly(1),
		ValidArgsFunction: a.CompletePaths(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, id := range as {
				if !strings.Contains(id, ":") {
					return cli.Misused(cmd, "--as: %q is not SCHEME:ID", id)
				}
			}
			path := a.Path(args[0])
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				if len(as) == 0 {
					own, err := conn.WhoAmI(ctx)
					if err != nil {
						return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err, Hint: "--as SCHEME:ID names an identity"}
					}
					for _, i := range own {
						as = append(as, i.Scheme+":"+i.ID)
					}
				}
				acl, _, err := conn.ACL(ctx, path)
				if err != nil {
					return err
				}
				all := permits(path, acl, as, []action{
					{"read", wire.PermRead}, {"set", wire.PermWrite}, {"create children", wire.PermCreate},
					{"delete children", wire.PermDelete}, {"change the ACL", wire.PermAdmin},
				})
				if path != "/" {
					up := ops.Parent(path)
					acl, _, err := conn.ACL(ctx, up)
					if err != nil {
						return err
					}
					all = append(all, permits(up, acl, as, []action{{"delete", wire.PermDelete}})...)
				}
				return a.Print(permitTable(all))
			})
		},
	}
	cmd.Flags().StringArrayVar(&as, "as", nil, "explain it for `SCHEME:ID`, such as digest:bob; may be repeated")
	return cmd
}

// action is something that a permission allows.
type action struct {
	name string
	perm wire.Perm
}

// permits finds the entry of an ACL that allows each action to one of some identities.
func permits(znode string, acl []wire.ACL, as []string, actions []action) []permit {
	all := make([]permit, len(actions))
	for i, act := range actions {
		all[i] = permit{Action: act.name, Znode: znode}
		for _, e := range acl {
			if e.Perms&act.perm != 0 && slices.ContainsFunc(append(as, "world:anyone"), func(id string) bool { return covers(e, id) }) {
				all[i].Allowed, all[i].Entry = true, ops.FormatACL(e)
				break
			}
		}
	}
	return all
}

// covers reports whether an entry is for an identity: its own, or a network that its address is in.
func covers(e wire.ACL, identity string) bool {
	if isEntryOf(e, identity) {
		return true
	}
	network, err := netip.ParsePrefix(e.ID)
	address, isIP := strings.CutPrefix(identity, "ip:")
	if e.Scheme != "ip" || err != nil || !isIP {
		return false
	}
	addr, err := netip.ParseAddr(address)
	return err == nil && network.Masked().Contains(addr)
}

func permitTable(all []permit) render.View {
	return render.Table[permit]{Rows: render.Rows(all), Columns: []render.Column[permit]{
		{Name: "action", Cell: func(p permit) any { return p.Action }},
		{Name: "allowed", Cell: func(p permit) any {
			if p.Allowed {
				return render.State{Word: "yes", Good: true}
			}
			return render.State{Word: "no", Bad: true}
		}},
		{Name: "znode", Cell: func(p permit) any { return p.Znode }},
		{Name: "entry", Cell: func(p permit) any {
			if p.Entry == "" {
				return "-"
			}
			return p.Entry
		}},
	}}
}
