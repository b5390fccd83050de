package backup

import (
	"context"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// missingPerms returns the permissions that an ACL does not grant to the session. If necessary, it asks the
// server for its address and its identities from SASL, Kerberos or a client certificate.
func (i *importer) missingPerms(ctx context.Context, acl []wire.ACL) wire.Perm {
	if i.serverKnownIDs == nil && ops.GrantedPerms(acl, i.sessionIDs, nil) != wire.PermAll {
		ids, _ := i.c.WhoAmI(ctx) // unsupported before ZooKeeper 3.7
		i.serverKnownIDs = append([]wire.Identity{}, ids...)
	}
	return wire.PermAll &^ ops.GrantedPerms(acl, i.sessionIDs, i.serverKnownIDs)
}

// Temporary returns the temporary ACL that a znode has during an import. This is the final ACL, acl, plus the
// importing session's identities, own, unless acl already grants them every permission. The session may still
// need to write the data, create and delete children, read the znode after an interruption, and set the final
// ACL.
func Temporary(own, acl []wire.ACL) []wire.ACL {
	if ops.GrantedPerms(acl, own, nil) == wire.PermAll {
		return acl
	}
	return append(slices.Clip(acl), own...)
}

func (i *importer) temporaryACL(acl []wire.ACL) []wire.ACL { return Temporary(i.sessionIDs, acl) }

// expandAuthScheme replaces the scheme auth by the identities of the session, as servers do.
func (i *importer) expandAuthScheme(acl []wire.ACL) []wire.ACL {
	if !slices.ContainsFunc(acl, func(e wire.ACL) bool { return e.Scheme == "auth" }) {
		return acl
	}
	var all []wire.ACL
	for _, e := range acl {
		if e.Scheme != "auth" || len(i.sessionIDs) == 0 {
			all = append(all, e)
			continue
		}
		for _, o := range i.sessionIDs {
			all = append(all, wire.ACL{Perms: e.Perms, Scheme: o.Scheme, ID: o.ID})
		}
	}
	return all
}

// SameACL reports whether two ACLs have the same entries, in any order. A hidden password hash matches any
// hash for the same user, and the auth scheme matches any authenticated identity.
func SameACL(a, b []wire.ACL) bool {
	same := func(x, y wire.ACL) bool {
		if x.Scheme == "auth" || y.Scheme == "auth" {
			isLogin := func(e wire.ACL) bool { return e.Scheme != "world" && e.Scheme != "ip" }
			return x.Perms == y.Perms && isLogin(x) && isLogin(y)
		}
		if IsHidden(x) || IsHidden(y) {
			x.ID, y.ID = user(x.ID), user(y.ID)
		}
		return x == y
	}
	covers := func(a, b []wire.ACL) bool {
		return !slices.ContainsFunc(b, func(y wire.ACL) bool { return !slices.ContainsFunc(a, func(x wire.ACL) bool { return same(x, y) }) })
	}
	return covers(a, b) && covers(b, a)
}

func user(id string) string { return id[:max(strings.LastIndexByte(id, ':'), 0)] }
