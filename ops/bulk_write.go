package ops

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/wire"
)

// maxBatchBytes limits the size of each request in a bulk operation, so that it does not delay other clients
// for long.
const maxBatchBytes = 256 << 10

// batchBytes returns the size limit for one request in a bulk operation.
func (c *Conn) batchBytes() int { return min(maxBatchBytes, c.cfg.MaxBuffer/2) }

// Batches splits writes into transactions of up to 256 KiB, preserving their order. A larger write gets its
// own batch.
func (c *Conn) Batches(writes []Op) [][]Op {
	var batches [][]wire.MultiOp
	for len(writes) > 0 {
		n := c.batchLength(len(writes), func(i int) []wire.MultiOp { return c.withChroot(writes[i : i+1]) })
		batches, writes = append(batches, writes[:n]), writes[n:]
	}
	return batches
}

// BatchLength returns how many leading groups fit in one batch of the size that [Conn.Batches] uses. It never
// splits a group, and it accounts for the ACLs that new znodes inherit from the recipe.
func (r *Recipe) BatchLength(ctx context.Context, groups [][]Op) int {
	if len(groups) <= 1 {
		return len(groups)
	}

	resolver := r.newACLResolver(r.scope)
	return r.batchLength(len(groups), func(i int) []wire.MultiOp {
		group := r.withChroot(groups[i])
		if resolver != nil {
			if filled, err := resolver.assignACLs(ctx, group); err == nil {
				return filled
			}
			resolver = nil // the error is reported later, by the write itself
		}
		return group
	})
}

// batchLength returns how many of n groups of writes fit in one batch (at least one). The paths include the
// chroot.
func (c *Conn) batchLength(n int, group func(int) []wire.MultiOp) int {
	bytes := 0
	for i := range n {
		for _, w := range group(i) {
			if len(c.cfg.DefaultACL) > 0 && lacksACL(w) {
				w.Create.ACL = c.cfg.DefaultACL
			}
			bytes += maxEncodedSize(w)
		}
		if i > 0 && bytes > c.batchBytes() {
			return i
		}
	}
	return n
}

// maxEncodedSize returns an upper bound for the size of a write in a transaction.
func maxEncodedSize(w wire.MultiOp) int {
	const opOverhead, entryOverhead = 33, 12 // bytes in the fixed-size fields of an operation and of an ACL entry
	n := opOverhead + len(w.Path) + len(w.Data) + len(w.Create.Path) + len(w.Create.Data)
	for _, e := range w.Create.ACL {
		n += entryOverhead + len(e.Scheme) + len(e.ID)
	}
	return n
}

// Commit applies a batch of writes atomically. It sends a single set or persistent create as a plain request,
// because the largest values do not fit in a multi. If a value and its ACL together are too large for a
// create, Commit creates an empty znode and then sets the value. That case is not atomic.
func (c *Conn) Commit(ctx context.Context, batch []Op) (err error) {
	return c.commit(ctx, nil, batch)
}

func (c *Conn) commit(ctx context.Context, scope *recipeScope, batch []wire.MultiOp) (err error) {
	if len(batch) == 0 {
		return nil
	}

	switch w, single := normalizeCreate(batch[0]), len(batch) == 1; {
	case single && w.Op == wire.OpSetData:
		_, err = c.Set(ctx, w.Path, w.Data, w.Version)
	case single && w.Op == wire.OpCreate && w.Create.Flags == 0:
		opts := CreateOptions{NullData: true}
		if !lacksACL(w) {
			opts.ACL = w.Create.ACL
		}
		_, err = c.create(ctx, scope, w.Create.Path, w.Create.Data, opts)
		if errors.Is(err, ErrTooLarge) && len(w.Create.Data) < c.cfg.MaxBuffer {
			err = c.createThenSet(ctx, scope, w.Create.Path, w.Create.Data, opts)
		}
	default:
		_, err = c.multi(ctx, scope, batch)
	}
	return err
}

func (c *Conn) createThenSet(ctx context.Context, scope *recipeScope, path string, data []byte, opts CreateOptions) error {
	if _, err := c.create(ctx, scope, path, nil, opts); err != nil {
		return err
	}
	_, err := c.Set(ctx, path, data, 0)
	if errors.Is(err, ErrTooLarge) || errors.Is(err, ErrNoAuth) {
		_ = c.Delete(ctx, path, 0) // best effort; report the error from Set
	}
	return err
}
