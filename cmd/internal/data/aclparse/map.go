package aclparse

import (
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
)

// mappingRegexp splits OLD=NEW at the first "=" before a scheme: hashes end with "=", too.
var mappingRegexp = lazyregexp.New(`^(\w+:.*?)=(\w+:.*)$`)

// Map holds the OLD=NEW identity replacements given with --map-acl.
type Map []replacement

// replacement is one OLD=NEW mapping.
type replacement struct {
	oldIdentity Identity
	newIdentity wire.ACL
	hits        *selector.Selector // records whether OLD matched any entry
}

// Add parses an OLD=NEW mapping and registers OLD with tally, which warns if it never matches. Errors do not
// quote text, because it may contain a password.
func (m *Map) Add(text string, passwords PasswordFunc, tally *selector.Tally) error {
	parts := mappingRegexp().FindStringSubmatch(text)
	if parts == nil {
		return errors.New("expected OLD=NEW, where OLD and NEW are identities of the form SCHEME:ID")
	}

	newIdentity, err := ops.ParseACL(parts[2])
	if err != nil || newIdentity.Perms != wire.PermAll {
		return errors.New("in OLD=NEW, NEW must be SCHEME:ID without permissions, because only the identity is replaced")
	}
	if _, secret, _ := digestParts(newIdentity.Scheme + ":" + newIdentity.ID); newIdentity.Scheme != "digest" || !digest.MayBeHash(secret) {
		if newIdentity, err = ParseAndHash(parts[2], passwords); err != nil {
			return err
		}
	}
	if warning := TypoWarning(newIdentity, parts[2]+":cdrwa"); warning != "" { // NEW has no permissions to mistype
		tally.Add("--map-acl: " + warning) // an entry that never matches makes tally print the warning
	}

	old := ParseIdentity(parts[1], passwords)
	if slices.ContainsFunc(*m, func(r replacement) bool { return r.oldIdentity == old && r.newIdentity != newIdentity }) {
		// An entry that never matches makes tally print the warning.
		tally.Add(fmt.Sprintf("--map-acl names %v twice: only the last NEW counts", old))
	}

	reason := "no ACL of the source has that identity"
	if e, err := ops.ParseACL(parts[1]); err == nil && e.Scheme+":"+e.ID != parts[1] {
		reason = "OLD must be SCHEME:ID, without permissions"
	}

	*m = append(*m, replacement{old, newIdentity, tally.Add(fmt.Sprintf("--map-acl replaces nothing for %v: %s", old, reason))})
	return nil
}

// Apply returns a copy of acl with its identities replaced. An exact match takes precedence over a match by
// user name alone. Otherwise the last mapping wins.
func (m Map) Apply(acl []wire.ACL) []wire.ACL {
	mapped := slices.Clone(acl)
	for i, e := range acl {
		exact := false
		for _, r := range m {
			if !r.oldIdentity.Matches(e) {
				continue
			}

			r.hits.Hit()
			if !exact || r.oldIdentity.MatchesExactly(e) {
				exact = r.oldIdentity.MatchesExactly(e)
				mapped[i].Scheme, mapped[i].ID = r.newIdentity.Scheme, r.newIdentity.ID
			}
		}
	}
	return mapped
}
