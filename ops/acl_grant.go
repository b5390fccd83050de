package ops

import (
	"net/netip"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// ACLNames reports whether ACL entry e applies to the identity id. The entry must have the same scheme, and
// either the same ID or an IP network that contains the identity's address. ("Names" is a verb here.)
func ACLNames(e ACL, id Identity) bool {
	if e.Scheme != id.Scheme {
		return false
	}
	if e.Scheme != "ip" || e.ID == id.ID {
		return e.ID == id.ID
	}

	client, err := netip.ParseAddr(id.ID)
	if err != nil {
		return false
	}
	client = client.Unmap().WithZone("")

	if network, err := netip.ParsePrefix(e.ID); err == nil {
		return network.Contains(client)
	}
	address, err := netip.ParseAddr(e.ID)
	return err == nil && address.Unmap() == client
}

// GrantedPerms returns the permissions that an ACL gives to a session. own comes from [Conn.Identities] and
// reported from [Conn.WhoAmI]; either may be nil. An auth entry counts as the session's own, because servers
// replace it with the identities of the session that writes it.
func GrantedPerms(acl, own []ACL, reported []Identity) (perms Perm) {
	if slices.ContainsFunc(reported, func(id Identity) bool { return id.Scheme == "super" }) {
		return wire.PermAll
	}
	for _, e := range acl {
		names := func(id Identity) bool { return ACLNames(e, id) }
		namesOwn := func(o ACL) bool { return names(Identity{Scheme: o.Scheme, ID: o.ID}) }
		if e.Scheme == "world" || e.Scheme == "auth" || slices.ContainsFunc(own, namesOwn) || slices.ContainsFunc(reported, names) {
			perms |= e.Perms
		}
	}
	return perms
}
