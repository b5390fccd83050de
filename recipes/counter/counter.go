package counter

import (
	"cmp"
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/container"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Counter is an integer stored in a znode. It is safe for concurrent use.
type Counter struct {
	conn   *ops.Conn
	path   string
	format Format
}

// New returns a handle for the counter at path. An empty format means [Text]. New sends no request.
func New(c *ops.Conn, path string, format Format) *Counter {
	return &Counter{conn: c, path: path, format: cmp.Or(format, Text)}
}

// Path returns the path of the counter.
func (c *Counter) Path() string { return c.path }

// Format returns the format of the counter.
func (c *Counter) Format() Format { return c.format }

// Get returns the value.
func (c *Counter) Get(ctx context.Context) (int64, error) {
	v, _, err := c.read(ctx)
	return v, err
}

func (c *Counter) read(ctx context.Context) (v int64, _ ops.Stat, err error) {
	for {
		data, stat, err := c.conn.Get(ctx, c.path)
		if reread.ShouldRetry(ctx, err) {
			continue
		}
		if err == nil {
			v, err = c.format.Decode(data)
		}
		return v, stat, wrapError(c.path, err)
	}
}

// ensurePersistent must be called before the first write. A lock may have created the znode as a container,
// which the servers would delete together with the counter's value.
func (c *Counter) ensurePersistent(ctx context.Context, stat ops.Stat) error {
	if stat.Version != 0 || stat.DataLength > 0 {
		return nil
	}
	return container.PreventDeletion(ctx, c.conn, c.path, stat)
}

// Set replaces the value, whatever the znode contains, and creates the znode if it is missing.
func (c *Counter) Set(ctx context.Context, v int64) error {
	data, err := c.format.Encode(v)
	if err != nil {
		return wrapError(c.path, err)
	}

	for {
		stat, err := c.conn.Stat(ctx, c.path)
		if err == nil {
			err = c.ensurePersistent(ctx, stat)
		}
		if err == nil || errors.Is(err, ops.ErrNoAuth) { // writers are not required to have read permission
			_, err = c.conn.Set(ctx, c.path, data, ops.Any)
		}
		if errors.Is(err, ops.ErrNoNode) {
			_, err = c.conn.Recipe(c.path).Create(ctx, c.path, data, ops.CreateOptions{Parents: true})
			if errors.Is(err, ops.ErrNodeExists) {
				continue // another client has created it
			}
		}
		if ctx.Err() != nil || !ops.Transient(err) {
			return err
		}
	}
}

// maxDeletions limits how often Add starts over because another client has deleted the counter.
const maxDeletions = 8

// Add adds delta and returns the new value. A missing counter is first created with the value 0.
//
// Concurrent calls for the same path on one Conn take turns, so each normally costs one read and one write. A Conn
// completes almost one call per round trip. While it is that busy, clients that are farther from the servers may have
// to retry many times.
//
// If the connection is lost during the write and the znode turns out to have changed, Add cannot know whether
// its own write or another client's was applied. It then fails with ops.ErrOutcomeUnknown and does not retry.
func (c *Counter) Add(ctx context.Context, delta int64) (int64, error) {
	turn := newTurn(c.conn, c.path)
	defer turn.end()

	deletions := 0
	for {
		turn.take(ctx)
		v, stat, err := c.read(ctx)
		if err == nil {
			err = c.ensurePersistent(ctx, stat)
		}
		if errors.Is(err, ops.ErrNoNode) {
			if err = c.create(ctx); err == nil {
				continue
			}
		}
		if err != nil {
			return 0, err
		}

		sum := v + delta
		if delta != 0 && (sum > v) != (delta > 0) {
			return 0, wrapError(c.path, errtext.New(ErrRange, "the sum of %d and %d is outside the range of a 64-bit integer", v, delta))
		}

		turn.beforeWrite(stat.Version)
		done, err := c.compareAndSet(ctx, sum, stat.Version)
		if errors.Is(err, ops.ErrNoNode) && deletions < maxDeletions {
			deletions++
			continue
		}
		if done || err != nil {
			return sum, err
		}
	}
}

// Swap is a compare-and-swap: it sets the value to v if it equals old. It returns the resulting value, and
// handles an unknown outcome as Add does.
func (c *Counter) Swap(ctx context.Context, old, v int64) (now int64, swapped bool, err error) {
	for {
		now, stat, err := c.read(ctx)
		if err != nil || now != old {
			return now, false, err
		}
		if err := c.ensurePersistent(ctx, stat); err != nil {
			return now, false, err
		}
		if done, err := c.compareAndSet(ctx, v, stat.Version); done || err != nil {
			return v, done, err
		}
	}
}

// create creates the znode with the value 0. It returns nil if the znode already exists or the request should
// be retried, because the caller rereads the znode anyway.
func (c *Counter) create(ctx context.Context) error {
	zero, err := c.format.Encode(0)
	if err != nil {
		return err
	}
	_, err = c.conn.Recipe(c.path).Create(ctx, c.path, zero, ops.CreateOptions{Parents: true})
	if errors.Is(err, ops.ErrNodeExists) || reread.ShouldRetry(ctx, err) {
		return nil
	}
	return err
}

// compareAndSet sets the value if the znode has the given version, and reports whether it did.
func (c *Counter) compareAndSet(ctx context.Context, v int64, version int32) (done bool, err error) {
	data, err := c.format.Encode(v)
	if err != nil {
		return false, wrapError(c.path, err)
	}

	// At most one write per version is applied, so a write that got no reply is safe to retry. If the retry
	// is rejected, either the first attempt or another client has changed the znode.
	var unknownErr error
	for {
		err := c.write(ctx, data, version)
		switch {
		case err == nil:
			return true, nil
		case errors.Is(err, ops.ErrOutcomeUnknown):
			unknownErr = err
		case errors.Is(err, ops.ErrBadVersion):
			return false, unknownErr
		}
		if !reread.ShouldRetry(ctx, err) {
			return false, cmp.Or(unknownErr, err)
		}
	}
}

// write sets the data if the znode has the given version.
//
// A znode's version eventually wraps around to negative numbers. Compare-and-set is impossible at version -1,
// because ZooKeeper treats -1 as "any version". At version -2, write therefore sets the data twice in one
// transaction, which advances the version to 0.
func (c *Counter) write(ctx context.Context, data []byte, version int32) error {
	set := ops.SetOp(c.path, data, version)
	switch version {
	case ops.Any:
		return wrapError(c.path, errtext.New(ErrRange, "cannot update the counter safely: the znode version has wrapped around to -1, which disables the version check; "+
			"set the counter once while no other client uses it"))
	case ops.Any - 1:
		secondSet := set
		secondSet.Version = ops.Any
		_, err := c.conn.Multi(ctx, []wire.MultiOp{set, secondSet})
		return err
	}

	_, err := c.conn.Set(ctx, c.path, data, version)
	return err
}

// wrapError adds the path of the counter to an error.
func wrapError(path string, err error) error {
	if _, ok := errors.AsType[*ops.Error](err); ok || err == nil {
		return err
	}
	return &ops.Error{Op: "counter", Path: path, Err: err}
}
