package seed

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// dummyHash is a dummy password hash that no password matches.
const dummyHash = "unknown"

// aclPolicy preserves the source's ACLs to the extent that the local servers can store them.
type aclPolicy struct {
	supportsX509    bool     // the servers support the x509 scheme
	restrictedCount int      // number of znodes with a restricted ACL
	firstReplaced   wire.ACL // the first entry that the servers cannot store
}

// count updates the statistics with the ACL of one znode.
func (p *aclPolicy) count(acl []wire.ACL) {
	for _, e := range acl {
		if p.firstReplaced.Scheme == "" && p.substitute(e) != e {
			p.firstReplaced = e
		}
	}
	if acl != nil && ops.WorldPerms(acl) != wire.PermAll {
		p.restrictedCount++
	}
}

// makeStorable returns an ACL that the servers accept.
func (p *aclPolicy) makeStorable(acl []wire.ACL) []wire.ACL {
	acl = slices.Clone(acl)
	for i, e := range acl {
		acl[i] = p.substitute(e)
	}
	return acl
}

// substitute returns e if the servers can store it, and otherwise an entry with the same permissions that
// matches no client.
func (p *aclPolicy) substitute(e wire.ACL) wire.ACL {
	user := strings.ReplaceAll(e.Scheme+"/"+e.ID, ":", "/")
	switch {
	case backup.IsHidden(e):
		user, _, _ = strings.Cut(e.ID, ":")
	case slices.Contains([]string{"world", "digest", "ip", "sasl"}, e.Scheme), e.Scheme == "x509" && p.supportsX509:
		return e
	}
	return wire.ACL{Perms: e.Perms, Scheme: "digest", ID: user + ":" + dummyHash}
}

// notices returns messages that explain how the copied ACLs differ from the source.
func (p *aclPolicy) notices(super bool) (lines []string) {
	switch {
	case p.restrictedCount > 0 && super:
		lines = append(lines, "the ACLs from --seed are enforced; the --super identity bypasses them")
	case p.restrictedCount > 0:
		lines = append(lines, "the ACLs from --seed are copied but not enforced: every client may read and write every znode; to enforce them, define a superuser with --super")
	}
	if p.firstReplaced.Scheme != "" {
		lines = append(lines, "ACL entries with a hidden hash or a scheme that these servers lack are replaced, such as "+
			ops.FormatACL(p.firstReplaced)+" by "+ops.FormatACL(p.substitute(p.firstReplaced)))
	}
	return lines
}
