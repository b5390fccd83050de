// Package lockout finds out whether a new ACL would take a permission away from the session that writes it.
package lockout

import (
	"context"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/ops"
)

// Session holds the identities of a session. It asks the server for them only if the digest identities do not suffice.
type Session struct {
	conn    *ops.Conn
	digests []ops.ACL

	hasAsked bool           // whether WhoAmI has been called
	reported []ops.Identity // the result of WhoAmI; nil if it is unavailable
}

// NewSession returns the Session of conn. It sends no request.
func NewSession(conn *ops.Conn) *Session { return &Session{conn: conn, digests: conn.Identities()} }

// identities returns the session's identities as the server sees them, or nil before ZooKeeper 3.7.
func (s *Session) identities(ctx context.Context) []ops.Identity {
	if !s.hasAsked {
		s.hasAsked = true
		s.reported, _ = s.conn.WhoAmI(ctx) // without the result, a loss is uncertain
	}
	return s.reported
}

// IsAnonymous reports whether the session is known to have no login.
func (s *Session) IsAnonymous(ctx context.Context) bool {
	isLogin := func(id ops.Identity) bool { return id.Scheme != "ip" }
	return len(s.digests) == 0 && s.identities(ctx) != nil && !slices.ContainsFunc(s.reported, isLogin)
}

// Granted returns the permissions that acl is known to grant to the session.
func (s *Session) Granted(ctx context.Context, acl []ops.ACL) ops.Perm {
	if ops.GrantedPerms(acl, s.digests, nil) == ops.PermAll {
		return ops.PermAll
	}
	return ops.GrantedPerms(acl, s.digests, s.identities(ctx))
}

// Has reports whether the session is known to have a permission under an ACL. It assumes that a hash that it cannot
// compare is that of the session's password.
func (s *Session) Has(ctx context.Context, acl []ops.ACL, perm ops.Perm) bool {
	if slices.ContainsFunc(acl, func(e ops.ACL) bool { return e.Perms&perm != 0 && s.hasOtherAlgorithm(e) }) {
		return true
	}

	return ops.GrantedPerms(acl, s.digests, nil)&perm != 0 || // avoids a request in the common case
		s.Granted(ctx, acl)&perm != 0
}

// Lacks reports whether the session is known to lack a permission under an ACL.
func (s *Session) Lacks(ctx context.Context, acl []ops.ACL, perm ops.Perm) bool {
	mayGrant := func(e ops.ACL) bool {
		isOwnHidden := e.Scheme == "digest" && digest.IsHidden(e.ID) && s.hasUser(e, func(ops.ACL) bool { return true })
		return e.Perms&perm != 0 && (s.mayMatch(e) || isOwnHidden)
	}
	return !s.Has(ctx, acl, perm) && !slices.ContainsFunc(acl, mayGrant)
}

// mayMatch reports whether e could name an identity that the server has not revealed.
func (s *Session) mayMatch(e ops.ACL) bool { return e.Scheme != "digest" && s.reported == nil }

// hasUser reports whether the session has a digest identity that has the user name of e, and satisfies f.
func (s *Session) hasUser(e ops.ACL, f func(own ops.ACL) bool) bool {
	user, _, _ := strings.Cut(e.ID, ":")
	return slices.ContainsFunc(s.digests, func(own ops.ACL) bool { return strings.HasPrefix(own.ID, user+":") && f(own) })
}

// hasOtherAlgorithm reports whether e has the name of one of the session's users, and a hash of another length than
// SHA-1's. Such a hash is from a server with another digestAlg, so the passwords cannot be compared.
func (s *Session) hasOtherAlgorithm(e ops.ACL) bool {
	_, secret, _ := strings.Cut(e.ID, ":")
	return e.Scheme == "digest" && s.hasUser(e, func(own ops.ACL) bool { return len(own.ID) != len(e.ID) && digest.MayBeHash(secret) })
}

// userWithOtherPassword returns a user that the session is logged in as, and to whom acl grants the admin permission
// under another password. It returns "" if there is none.
func (s *Session) userWithOtherPassword(acl []ops.ACL) string {
	for _, e := range acl {
		if e.Scheme != "digest" || e.Perms&ops.PermAdmin == 0 || digest.IsHidden(e.ID) {
			continue
		}
		if s.hasUser(e, func(own ops.ACL) bool { return own.ID != e.ID }) && !s.hasOtherAlgorithm(e) {
			user, _, _ := strings.Cut(e.ID, ":")
			return user
		}
	}
	return ""
}

// Loss describes how a session loses the admin permission on a znode.
type Loss struct {
	Uncertain bool   // a new entry may match the session after all
	User      string // a user of the session for whom the new ACL has another password, or ""
}

// LosesAdmin reports whether the session loses the admin permission if next replaces old. old is nil for a new znode.
// That may be intended for other clients, so it counts only if it has another password for one of the session's users.
func (s *Session) LosesAdmin(ctx context.Context, old, next []ops.ACL) (Loss, bool) {
	loss := Loss{User: s.userWithOtherPassword(next)}
	switch {
	case old == nil && loss.User == "":
		return Loss{}, false
	case s.Has(ctx, next, ops.PermAdmin), old != nil && !s.Has(ctx, old, ops.PermAdmin):
		return Loss{}, false
	}

	loss.Uncertain = slices.ContainsFunc(next, func(e ops.ACL) bool { return e.Perms&ops.PermAdmin != 0 && s.mayMatch(e) })
	return loss, true
}

// CheckPassword returns an error if an old or mistyped password in next is certain to lock the session out of the znode
// at path. Otherwise it returns nil.
func (s *Session) CheckPassword(ctx context.Context, path string, old, next []ops.ACL) *PasswordError {
	if s.userWithOtherPassword(next) == "" { // avoids a request in the common case
		return nil
	}

	loss, loses := s.LosesAdmin(ctx, old, next)
	if !loses || loss.Uncertain {
		return nil
	}
	return &PasswordError{Path: path, User: loss.User}
}

// PasswordError reports an ACL that has another password for a user of the session. It wraps [ops.ErrNoAuth].
type PasswordError struct{ Path, User string }

func (e *PasswordError) Error() string {
	return "refused: this session would lose the permission a, because the new ACL has another password for " + e.User + " than its login"
}

func (e *PasswordError) Unwrap() error { return ops.ErrNoAuth }
