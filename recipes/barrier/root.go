package barrier

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// createBarrier creates the znode at path, unless it exists. A named round gets the ACL of its parent if that
// ACL is restricted. The round's children then inherit the ACL from the round.
func createBarrier(ctx context.Context, c *ops.Conn, path string, data []byte) error {
	root := path
	if recipelayout.IsNamedRound(ctx) {
		// After any other error, Create reads the ACL again and handles the error.
		if acl, _, err := c.ACL(ctx, ops.Parent(path)); !errors.Is(err, ops.ErrNoNode) && roundsInherit(acl) {
			root = ops.Parent(path)
		}
	}
	_, err := c.Recipe(root).Create(ctx, path, data, ops.CreateOptions{Parents: true})
	if errors.Is(err, ops.ErrNodeExists) {
		return nil
	}
	return err
}

// roundsInherit reports whether named rounds copy acl from their parent. An ACL such as world:anyone:cr lets
// everyone start a round, but a copy of it would keep them from finishing that round.
func roundsInherit(acl []wire.ACL) bool {
	world := ops.WorldPerms(acl)
	return world&wire.PermCreate == 0 || world == wire.PermAll&^wire.PermAdmin
}
