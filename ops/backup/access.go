package backup

import (
	"context"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// checkPassword records the first ACL that would lock the session out, because it has an old password of its user.
func (i *importer) checkPassword(ctx context.Context, n Node, found comparison) {
	if i.wrongPassword != nil || i.AllowLockout || i.takesTreeAsGiven() {
		return
	}

	switch {
	case found.action == Create:
		i.wrongPassword = i.session.CheckPassword(ctx, n.Path, nil, n.ACL)
	case found.needsFinalACL:
		i.wrongPassword = i.session.CheckPassword(ctx, n.Path, found.old.ACL, n.ACL)
	}
}

// Temporary returns the ACL that a znode has while an import is running. acl is the final ACL, and own holds
// the importing session's identities. The result is acl plus own, unless acl already grants those identities
// every permission.
//
// The session needs the extra access to write the data, create and delete children, read the znode after an
// interruption, and set the final ACL.
func Temporary(own, acl []ops.ACL) []ops.ACL {
	if ops.GrantedPerms(acl, own, nil) == wire.PermAll {
		return acl
	}

	// An auth entry already admits these identities, and the servers may hash passwords differently from own.
	if slices.ContainsFunc(acl, func(e ops.ACL) bool { return e.Scheme == "auth" }) && len(own) > 0 {
		own = []ops.ACL{{Perms: wire.PermAll, Scheme: "auth"}}
	}
	return append(slices.Clip(acl), own...)
}

func (i *importer) temporaryACL(acl []ops.ACL) []ops.ACL { return Temporary(i.digestIdentities, acl) }

// expandAuthScheme replaces each entry of the "auth" scheme with the session's identities, as servers do.
func (i *importer) expandAuthScheme(acl []ops.ACL) []ops.ACL {
	if !slices.ContainsFunc(acl, func(e ops.ACL) bool { return e.Scheme == "auth" }) {
		return acl
	}

	var all []ops.ACL
	for _, e := range acl {
		if e.Scheme != "auth" || len(i.digestIdentities) == 0 {
			all = append(all, e)
			continue
		}
		for _, o := range i.digestIdentities {
			all = append(all, ops.ACL{Perms: e.Perms, Scheme: o.Scheme, ID: o.ID})
		}
	}
	return all
}

// SameACL reports whether two ACLs have the same entries, in any order. A hidden password hash matches any
// hash for the same user, and the auth scheme matches any authenticated identity.
func SameACL(a, b []ops.ACL) bool {
	same := func(x, y ops.ACL) bool {
		if x.Scheme == "auth" || y.Scheme == "auth" {
			isLogin := func(e ops.ACL) bool { return e.Scheme != "world" && e.Scheme != "ip" }
			return x.Perms == y.Perms && isLogin(x) && isLogin(y)
		}
		if IsHidden(x) || IsHidden(y) {
			x.ID, y.ID = digestUser(x.ID), digestUser(y.ID)
		}
		return x == y
	}

	covers := func(a, b []ops.ACL) bool {
		return !slices.ContainsFunc(b, func(y ops.ACL) bool { return !slices.ContainsFunc(a, func(x ops.ACL) bool { return same(x, y) }) })
	}
	return covers(a, b) && covers(b, a)
}

func digestUser(id string) string { return id[:max(strings.LastIndexByte(id, ':'), 0)] }
