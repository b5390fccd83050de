// Package owned creates and deletes ephemeral znodes that have a fixed name. Unlike a lock's znode, such a znode
// may belong to a successor as soon as it has been deleted.
package owned

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/reserve"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Node is one call's claim to a fixed znode name, such as the name of a group member. It is not safe for
// concurrent use.
type Node struct {
	conn *ops.Conn
	path string

	name     *reserve.Name // nil unless the name is reserved
	mayExist bool          // the session may own the znode
	inDoubt  bool          // a write to the znode got no reply
}

// NewNode returns a Node for the znode at path. It sends no request.
func NewNode(c *ops.Conn, path string) *Node { return &Node{conn: c, path: path} }

// TryReserve reserves the name, unless another call on the same Conn has it. It reports whether n has the name.
func (n *Node) TryReserve() bool {
	if n.name == nil {
		n.name = reserve.Try(n.conn, n.path)
	}
	return n.name != nil
}

// Reserve blocks until n has the name. The error is the cause of ctx.
func (n *Node) Reserve(ctx context.Context) error {
	if n.name != nil {
		return nil
	}

	name, err := reserve.Await(ctx, n.conn, n.path)
	if err != nil {
		return context.Cause(ctx)
	}
	n.name = name
	return nil
}

// Record notes the result of a request that creates or deletes the znode. Pass nil after finding that the session
// owns it.
func (n *Node) Record(err error) {
	unanswered := errors.Is(err, ops.ErrOutcomeUnknown)
	n.inDoubt = n.inDoubt || unanswered
	n.mayExist = n.mayExist || unanswered || err == nil
}

// Delete deletes the znode if the session owns it, and then frees the name. It sends no request if the znode
// cannot exist.
func (n *Node) Delete(ctx context.Context) error {
	if n.mayExist {
		if err := deleteIfOwned(ctx, n.conn, n.path, &n.inDoubt); err != nil {
			return err
		}
	}

	n.Free()
	return nil
}

// Free gives up the name. The znode must be gone, or its session must be about to end.
func (n *Node) Free() {
	if n.name != nil {
		n.name.Free()
	}
	n.name = nil
	n.mayExist = false
	n.inDoubt = false
}

// Delete deletes the znode at path if the session owns it, regardless of any fence in ctx. An earlier write to the
// znode may have had an unknown outcome. The caller must have reserved the name.
func Delete(ctx context.Context, c *ops.Conn, path string) error {
	inDoubt := true
	return deleteIfOwned(ctx, c, path, &inDoubt)
}

// deleteIfOwned checks the owner before every attempt. After a lost reply, the first attempt may have been applied,
// and another client may have taken the name.
func deleteIfOwned(ctx context.Context, c *ops.Conn, path string, inDoubt *bool) error {
	ctx = session.WithoutFence(ctx)
	err := ops.Retry(ctx, ops.Unanswered, func() error {
		if *inDoubt { // the server may lag behind the one that got the write
			if err := c.Sync(ctx, path); err != nil {
				return err
			}
		}

		stat, exists, err := c.Exists(ctx, path)
		switch {
		case errors.Is(err, ops.ErrNoAuth) && !*inDoubt: // deleting needs no read permission
		case err != nil:
			return err
		case !exists || stat.EphemeralOwner != c.SessionID():
			return nil
		}

		err = c.Delete(ctx, path, ops.Any)
		*inDoubt = *inDoubt || errors.Is(err, ops.ErrOutcomeUnknown)
		return err
	})

	if errors.Is(err, ops.ErrNoNode) || c.Err() != nil {
		return nil
	}
	return err
}
