package mutation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/acl"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

// aclCheck looks at the ACLs that a change is going to write. Every way to change an ACL passes one.
type aclCheck struct {
	conn    *ops.Conn
	digests []wire.ACL // the session's

	asked  bool            // the servers, for the other identities
	others []wire.Identity // nil if they do not tell

	lost      string // the first znode that the session can no longer administer
	losses    int
	doubtful  bool   // a new ACL has an entry that may be the session's
	mistyped  string // a user of the session who has another password in a new ACL
	noHash    string // the warning for the first entry with other text in place of a hash
	anonymous string // the first znode with an entry auth that stands for nobody
}

func newACLCheck(conn *ops.Conn) *aclCheck { return &aclCheck{conn: conn, digests: conn.Identities()} }

// add takes the ACL of a znode before and after the change. old is nil for a new znode.
func (k *aclCheck) add(ctx context.Context, path string, old, next []wire.ACL) {
	for _, e := range next {
		user, secret, _ := strings.Cut(e.ID, ":")
		switch {
		case e.Scheme == "auth" && k.anonymous == "" && k.isAnonymous(ctx):
			k.anonymous = path
		case e.Scheme == "digest" && k.noHash == "" && !aclparse.MayBeHash(secret) && !backup.IsHidden(e) && !slices.Contains(old, e):
			k.noHash = fmt.Sprintf("the entry for digest:%s at %s has other text than a hash: servers store it as it is, and no password fits", user, path)
		}
	}
	// A new znode may be meant for others. If it names a user of the session, it is not.
	mistyped := k.userWithOtherPassword(next)
	if (old == nil && mistyped == "") || k.administers(ctx, next) || (old != nil && !k.administers(ctx, old)) {
		return
	}
	if k.losses++; k.losses == 1 {
		k.lost = path
	}
	k.mistyped = cmp.Or(mistyped, k.mistyped)
	for _, e := range next {
		if e.Perms&wire.PermAdmin != 0 && e.Scheme != "digest" && k.others == nil {
			k.doubtful = true
		}
	}
}

// userWithOtherPassword returns a user of the session who gets the permission a with another password, or "".
func (k *aclCheck) userWithOtherPassword(entries []wire.ACL) string {
	for _, e := range entries {
		if e.Scheme != "digest" || e.Perms&wire.PermAdmin == 0 || backup.IsHidden(e) {
			continue
		}
		user, _, _ := strings.Cut(e.ID, ":")
		if slices.ContainsFunc(k.digests, func(own wire.ACL) bool { return own.ID != e.ID && strings.HasPrefix(own.ID, user+":") }) {
			return user
		}
	}
	return ""
}

// errNoIdentity is an entry of the scheme auth from a session that has not logged in. It is an [ops.ErrInvalidACL].
var errNoIdentity = errtext.New(ops.ErrInvalidACL, "invalid ACL: auth: stands for the identities of this session, and it has none; give --auth")

// serverIdentities returns the identities that only the servers know, or nil before ZooKeeper 3.7.
func (k *aclCheck) serverIdentities(ctx context.Context) []wire.Identity {
	if !k.asked {
		k.asked = true
		k.others, _ = k.conn.WhoAmI(ctx) // without them, a warning says "may"
	}
	return k.others
}

func (k *aclCheck) isAnonymous(ctx context.Context) bool {
	hasLoggedIn := func(id wire.Identity) bool { return id.Scheme != "ip" }
	return len(k.digests) == 0 && k.serverIdentities(ctx) != nil && !slices.ContainsFunc(k.others, hasLoggedIn)
}

// administers reports whether the session is known to have the permission a under an ACL.
func (k *aclCheck) administers(ctx context.Context, entries []wire.ACL) bool {
	return k.permits(ctx, entries, wire.PermAdmin)
}

// permits reports whether the session is known to have a permission under an ACL.
func (k *aclCheck) permits(ctx context.Context, entries []wire.ACL, perm wire.Perm) bool {
	granting := slices.DeleteFunc(slices.Clone(entries), func(e wire.ACL) bool { return e.Perms&perm == 0 })
	for _, e := range granting {
		isOwn := func(own wire.ACL) bool { return own.Scheme == e.Scheme && own.ID == e.ID }
		if e.Scheme == "world" || e.Scheme == "auth" || slices.ContainsFunc(k.digests, isOwn) {
			return true
		}
	}
	return slices.ContainsFunc(k.serverIdentities(ctx), func(id wire.Identity) bool {
		return id.Scheme == "super" || slices.ContainsFunc(granting, func(e wire.ACL) bool {
			return (e.Scheme == id.Scheme && e.ID == id.ID) || aclparse.InNetwork(e, id.Scheme+":"+id.ID)
		})
	})
}

// lockout says in a few words what the session loses, or is "".
func (k *aclCheck) lockout() string {
	if k.losses == 0 {
		return ""
	}
	verb, znodes := "loses", k.lost
	if k.doubtful {
		verb = "may lose"
	}
	if k.losses > 1 {
		znodes += fmt.Sprintf(" and %d more", k.losses-1)
	}
	return fmt.Sprintf("this session %s the permission a on %s", verb, znodes)
}

// reportACLs gives the warnings of a check, also for a preview. It returns why the servers would refuse the change.
func (g *Gate) reportACLs(k *aclCheck) error {
	if k.anonymous != "" {
		return &ops.Error{Op: g.Command, Path: k.anonymous, Err: errNoIdentity}
	}
	if k.noHash != "" {
		g.Notice(k.noHash)
	}
	if lockout := k.lockout(); lockout != "" {
		if k.mistyped != "" {
			lockout += fmt.Sprintf(", because the new ACL has another password for %s than --auth", k.mistyped)
		}
		g.Notice(g.Command + ": " + lockout + "; it then cannot change the ACL again, not even with undo")
	}
	return nil
}

// checkEdit checks what an edit makes of ACLs.
func checkEdit(ctx context.Context, conn *ops.Conn, lists []acl.List, version int32, edit acl.Edit) *aclCheck {
	k := newACLCheck(conn)
	for _, l := range lists {
		if next, err := edit(l.Entries); err == nil && (version == ops.Any || version == l.Version) {
			k.add(ctx, l.Path, l.Entries, next)
		}
	}
	return k
}

// WarnOfACL gives the warnings of [Gate.ChangeACLs] for a command that replaces ACLs by itself. It leaves all
// failures to that command.
func (g *Gate) WarnOfACL(ctx context.Context, conn *ops.Conn, path string, recursive bool, version int32, entries []wire.ACL) {
	k := newACLCheck(conn)
	if k.administers(ctx, entries) {
		k.add(ctx, path, nil, entries)
	} else {
		lists, _ := acl.Read(ctx, conn, []string{path}, recursive, new(ops.Failures))
		k = checkEdit(ctx, conn, lists, version, acl.Replace(entries))
	}
	_ = g.reportACLs(k)
}

// WarnOfNewACL is [Gate.WarnOfACL] for a znode that is about to be created.
func (g *Gate) WarnOfNewACL(ctx context.Context, conn *ops.Conn, path string, entries []wire.ACL) {
	k := newACLCheck(conn)
	k.add(ctx, path, nil, entries)
	_ = g.reportACLs(k)
}
