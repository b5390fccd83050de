package ops

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// Identity is an identity that a server has authenticated. Its fields Scheme and ID are like those of an [ACL].
type Identity = wire.Identity

// WhoAmI returns the identities that the server associates with this session, including the client's IP
// address. It fails with [ErrUnsupported] on servers before 3.7.
func (c *Conn) WhoAmI(ctx context.Context) ([]Identity, error) {
	var r wire.Identities
	err := c.doAndDecode(ctx, "whoami", wire.OpWhoAmI, "", nil, &r)
	return r, err
}

// Ephemerals returns the paths of this session's ephemeral znodes. It fails with [ErrUnsupported] on servers
// before 3.6.
func (c *Conn) Ephemerals(ctx context.Context) ([]string, error) {
	var r wire.GetChildrenResponse
	root := addChroot(c.cfg.Chroot, "/")
	err := c.doAndDecode(ctx, "ephemerals", wire.OpGetEphemerals, "", &wire.PathRequest{Path: root}, &r)
	// Servers match a plain prefix, so the reply for the chroot /app may include /apple.
	r.Children = slices.DeleteFunc(r.Children, func(path string) bool { return !zpath.Within(path, root) })
	for i, path := range r.Children {
		r.Children[i] = stripChroot(c.cfg.Chroot, path)
	}
	return r.Children, err
}
