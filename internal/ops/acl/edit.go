package acl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// Edit returns the ACL that replaces old. It does not modify old.
type Edit func(old []wire.ACL) ([]wire.ACL, error)

// Replace returns an Edit that replaces the whole ACL.
func Replace(entries []wire.ACL) Edit {
	return func([]wire.ACL) ([]wire.ACL, error) { return entries, nil }
}

// Add returns an Edit that adds entries, replacing any existing entry for the same identity.
func Add(entries []wire.ACL) Edit {
	return func(old []wire.ACL) ([]wire.ACL, error) {
		next := slices.Clone(old)
		for _, e := range entries {
			i := slices.IndexFunc(next, func(o wire.ACL) bool { return o.Scheme == e.Scheme && o.ID == e.ID })
			if i >= 0 {
				next[i].Perms = e.Perms
			} else {
				next = append(next, e)
			}
		}
		return next, nil
	}
}

// Remove returns an Edit that removes the entries for identities such as "digest:bob". Like the servers, it
// rejects an empty result.
func Remove(identities []string) Edit {
	return func(old []wire.ACL) ([]wire.ACL, error) {
		remaining := slices.DeleteFunc(slices.Clone(old), func(e wire.ACL) bool {
			return slices.ContainsFunc(identities, func(id string) bool { return matchesIdentity(e, id) })
		})

		for _, id := range identities {
			bare := permissionsSuffix().ReplaceAllString(id, "")
			if slices.ContainsFunc(remaining, func(e wire.ACL) bool { return matchesIdentity(e, bare) && strings.Contains(bare, ":") }) {
				return nil, fmt.Errorf("%w: cannot remove individual permissions with '%s'; specify '%s' to remove the whole entry, or add the entry again with the permissions to keep", ops.ErrInvalidACL, id, bare)
			}
		}

		if len(remaining) == 0 {
			return nil, fmt.Errorf("%w: the ACL would have no entries left", ops.ErrInvalidACL)
		}
		return remaining, nil
	}
}

var permissionsSuffix = lazyregexp.New(`:[cdrwa]+$`)

// matchesIdentity reports whether e is the entry for identity, given as SCHEME:ID. A digest identity may omit the
// hash.
func matchesIdentity(e wire.ACL, identity string) bool {
	have := e.Scheme + ":" + e.ID
	return have == identity || (e.Scheme == "digest" && strings.HasPrefix(have, identity+":"))
}
