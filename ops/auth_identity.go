package ops

import (
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// Identities returns an ACL entry with all permissions for each digest identity of the session. For other
// schemes, the client does not know the id.
func (c *Conn) Identities() []ACL {
	var all []wire.ACL
	for _, a := range c.currentAuth() {
		if user, password, ok := strings.Cut(string(a.Data), ":"); ok && a.Scheme == "digest" {
			all = append(all, wire.ACL{Perms: wire.PermAll, Scheme: "digest", ID: DigestID(user, password)})
		}
	}
	return all
}

// IsReserved reports whether a znode belongs to the servers: /zookeeper and everything below it, and on
// ClickHouse Keeper also /keeper. The first call for a path in /keeper may take a round trip.
func (c *Conn) IsReserved(path string) bool {
	fullPath := addChroot(c.cfg.Chroot, path)
	if !pathCovers(keeperRoot, fullPath, true) {
		return pathCovers("/zookeeper", fullPath, true)
	}
	kind, _ := c.serverKind(c.ctx) // without a server, the caller's next request fails
	return kind == kindClickHouseKeeper
}
