package backup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// Copy is the state of a subtree in a file. It stays as it is while clients change the subtree.
type Copy struct {
	*File

	c     *ops.Conn
	from  []ops.Entry // with versions
	bytes int         // of all data
	live  string      // an ephemeral znode, which cannot be moved
}

// Copy writes the subtree to a file, which is empty. If some znodes cannot be read, the error is of the type
// [ops.Failures], and the copy has all others.
func (s *Subtree) Copy(ctx context.Context, file io.ReadWriteSeeker) (*Copy, error) {
	c := &Copy{c: s.Conn}
	tree := *s
	tree.visit = func(v ops.Visit) {
		if v.Stat.EphemeralOwner != 0 {
			c.live = v.Path
		}
		c.from, c.bytes = append(c.from, ops.Entry{Path: v.Path, Stat: &ops.Stat{Version: v.Stat.Version, Czxid: v.Stat.Czxid}}), c.bytes+len(v.Data)
	}
	out := bufio.NewWriterSize(file, 64<<10)
	_, err := Write(ctx, &tree, out, Format{})
	if err = errors.Join(err, out.Flush()); err != nil {
		return nil, err
	}
	if c.File, err = OpenFile(file); err != nil {
		return nil, err
	}
	return c, tree.Denied.OrNil()
}

// CanMove returns why the subtree cannot be moved, or nil.
func (c *Copy) CanMove() error {
	if c.live != "" {
		return &ops.Error{Op: "mv", Path: c.live, Err: fmt.Errorf("%w: it is ephemeral, and belongs to its session", ops.ErrBadArguments)}
	}
	return nil
}

// IsAt reports whether the subtree is that at a path, which another connection may name differently.
func (c *Copy) IsAt(ctx context.Context, other *ops.Conn, path string) (bool, error) {
	here, err := c.c.Stat(ctx, c.Root())
	if err != nil {
		return false, err
	}
	there, exists, err := other.Exists(ctx, path)
	return exists && there.Czxid == here.Czxid && there.Ctime == here.Ctime, err
}

// Len returns the number of znodes.
func (c *Copy) Len() int { return len(c.from) }

// MoveAtOnce moves the subtree to another path of its ensemble in one transaction. It returns false, and
// changes nothing, if the subtree is too large for that, or if its ACLs or existing znodes are in the way.
func (c *Copy) MoveAtOnce(ctx context.Context, to string) (moved bool, err error) {
	if c.bytes > 256<<10 || len(c.from) > batchNodes {
		return false, nil
	}
	var txn []wire.MultiOp
	for z, err := range c.Nodes(ctx) {
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(z.ACL, IsHidden) {
			return false, &ops.Error{Op: "mv", Path: z.Path, Err: ErrHidden}
		}
		txn = append(txn, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: place(below(z.Path, c.Root()), to), Data: z.Data, ACL: z.acl()}})
	}
	for _, e := range slices.Backward(c.from) {
		txn = append(txn, wire.MultiOp{Op: wire.OpDelete, Path: e.Path, Version: e.Stat.Version})
	}
	if err := makeParents(ctx, c.c, to); err != nil {
		return false, err
	}
	first := true
	err = ops.Retry(ctx, ops.Unanswered, func() error {
		if !first {
			if gone, err := c.isGone(ctx); gone || err != nil {
				return err
			}
		}
		first = false
		_, err := c.c.Multi(ctx, txn)
		return err
	})
	switch {
	case errors.Is(err, ops.ErrNoAuth), errors.Is(err, ops.ErrNodeExists):
		return false, nil
	case errors.Is(err, ops.ErrBadVersion), errors.Is(err, ops.ErrNotEmpty), errors.Is(err, ops.ErrNoNode):
		return false, &ops.Error{Op: "mv", Path: c.Root(), Err: ErrMeanwhile}
	}
	return err == nil, err
}

// isGone reports whether the subtree was deleted: the answer to a transaction was lost.
func (c *Copy) isGone(ctx context.Context) (bool, error) {
	if err := c.c.Sync(ctx, c.Root()); err != nil {
		return false, err
	}
	_, exists, err := c.c.Exists(ctx, c.Root())
	return !exists && err == nil, err
}

// DeleteSource deletes the znodes that were copied, unless they have changed since.
func (c *Copy) DeleteSource(ctx context.Context) error {
	err := ops.Retry(ctx, ops.Transient, func() error {
		_, err := c.c.DeleteUnchanged(ctx, c.from, ops.RemoveOptions{})
		return err
	})
	return asMeanwhile(err)
}

// asMeanwhile says of znodes that were not deleted that another client has changed them.
func asMeanwhile(err error) error {
	kept, ok := errors.AsType[ops.Failures](err)
	if !ok {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(kept), func(e *ops.Error) bool { return errors.Is(e.Err, ops.ErrNotEmpty) })
	if len(others) > 0 { // a znode that is kept also keeps those above it
		kept = others
	}
	for _, e := range kept {
		if errors.Is(e.Err, ops.ErrNotEmpty) || errors.Is(e.Err, ops.ErrBadVersion) {
			e.Err = ErrMeanwhile
		}
	}
	return kept
}
