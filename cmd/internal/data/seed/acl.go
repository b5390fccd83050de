package seed

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

// noHash takes the place of a password hash. No password has it.
const noHash = "unknown"

// aclPolicy keeps the ACLs of a source as far as local servers can store them.
type aclPolicy struct {
	x509     bool     // the servers know this scheme
	closed   int      // znodes on which a client without an identity lacks a permission
	replaced wire.ACL // the first entry that the servers cannot store
}

// count takes note of the ACL of one znode.
func (p *aclPolicy) count(acl []wire.ACL) {
	for _, e := range acl {
		if p.replaced.Scheme == "" && p.standIn(e) != e {
			p.replaced = e
		}
	}
	if acl != nil && ops.WorldPerms(acl) != wire.PermAll {
		p.closed++
	}
}

// storable returns an ACL that the servers accept.
func (p *aclPolicy) storable(acl []wire.ACL) []wire.ACL {
	acl = slices.Clone(acl)
	for i, e := range acl {
		acl[i] = p.standIn(e)
	}
	return acl
}

// standIn returns the entry, or one with the same permissions that matches no client.
func (p *aclPolicy) standIn(e wire.ACL) wire.ACL {
	user := strings.ReplaceAll(e.Scheme+"/"+e.ID, ":", "/")
	switch {
	case backup.IsHidden(e):
		user, _, _ = strings.Cut(e.ID, ":")
	case slices.Contains([]string{"world", "digest", "ip", "sasl"}, e.Scheme), e.Scheme == "x509" && p.x509:
		return e
	}
	return wire.ACL{Perms: e.Perms, Scheme: "digest", ID: user + ":" + noHash}
}

// notices says how the copy differs from the source.
func (p *aclPolicy) notices(super bool) (lines []string) {
	switch {
	case p.closed > 0 && super:
		lines = append(lines, "the ACLs of the seed are enforced; the identity of --super passes all of them")
	case p.closed > 0:
		lines = append(lines, "the ACLs of the seed are copied but not enforced: every client may read and write every znode; --super enforces them")
	}
	if p.replaced.Scheme != "" {
		lines = append(lines, "ACL entries with a hidden hash or a scheme that these servers lack are replaced, such as "+
			ops.FormatACL(p.replaced)+" by "+ops.FormatACL(p.standIn(p.replaced)))
	}
	return lines
}
