package acl

import (
	"context"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// Permit records whether an action on a znode is allowed, and which ACL entry allows it.
type Permit struct {
	Action  string `json:"action"`
	Allowed bool   `json:"allowed"`
	Znode   string `json:"znode"`           // the znode whose ACL governs the action; for a delete, this is the parent
	Entry   string `json:"entry,omitempty"` // the entry that grants the permission
}

// Explain reports which actions on a znode are allowed for a client with the given identities, such as
// "digest:bob".
func Explain(ctx context.Context, conn *ops.Conn, path string, identities []string) ([]Permit, error) {
	allIdentities := append(slices.Clip(identities), "world:anyone")
	own, _, err := conn.ACL(ctx, path)
	if err != nil {
		return nil, err
	}

	all := findPermits(path, own, allIdentities, []action{
		{"read", wire.PermRead}, {"set", wire.PermWrite}, {"create children", wire.PermCreate},
		{"delete children", wire.PermDelete}, {"change the ACL", wire.PermAdmin},
	})
	if path == "/" {
		return all, nil
	}

	parentACL, _, err := conn.ACL(ctx, ops.Parent(path))
	if err != nil {
		return nil, err
	}
	return append(all, findPermits(ops.Parent(path), parentACL, allIdentities, []action{{"delete", wire.PermDelete}})...), nil
}

// action pairs the display name of an operation with the permission that it requires.
type action struct {
	name string
	perm wire.Perm
}

// findPermits finds, for each action, the first ACL entry that grants it to any of the identities.
func findPermits(znode string, acl []wire.ACL, allIdentities []string, actions []action) []Permit {
	all := make([]Permit, len(actions))
	for i, act := range actions {
		all[i] = Permit{Action: act.name, Znode: znode}
		for _, e := range acl {
			if e.Perms&act.perm != 0 && slices.ContainsFunc(allIdentities, func(id string) bool { return appliesTo(e, id) }) {
				all[i].Allowed, all[i].Entry = true, ops.FormatACL(e)
				break
			}
		}
	}
	return all
}

// appliesTo reports whether an entry applies to identity, either directly or through an IP range.
func appliesTo(e wire.ACL, identity string) bool {
	scheme, id, _ := strings.Cut(identity, ":")
	return matchesIdentity(e, identity) || ops.ACLNames(e, wire.Identity{Scheme: scheme, ID: id})
}
