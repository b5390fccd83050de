package barrier

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// createBarrier creates the znode at path, unless it exists. A named round gets the ACL of its parent if that
// ACL is restricted. The round's children then inherit the ACL from the round.
func createBarrier(ctx context.Context, c *ops.Conn, path string, data []byte, namedRound bool) error {
	root := path
	if namedRound {
		acl, _, err := c.ACL(ctx, ops.Parent(path))
		if err != nil && !errors.Is(err, ops.ErrNoNode) && !errors.Is(err, ops.ErrNoAuth) {
			return err
		}
		if err == nil && !slices.ContainsFunc(acl, preventsInheritance) {
			root = ops.Parent(path)
		}
	}

	_, err := c.Recipe(root).Create(ctx, path, data, ops.CreateOptions{Parents: true})
	if errors.Is(err, ops.ErrNodeExists) {
		return nil
	}
	return err
}

// preventsInheritance reports whether entry lets every client create rounds, or lets a user create rounds that
// the user could not use with the same permissions.
func preventsInheritance(entry ops.ACL) bool {
	perms := entry.Perms
	if entry.Scheme != "digest" { // only copying a password hash needs the admin permission
		perms |= wire.PermAdmin
	}
	return perms&wire.PermCreate != 0 && (entry.Scheme == "world" || perms != wire.PermAll)
}
