package queue

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Clear deletes all waiting and delayed items. It keeps claimed items and dead letters. It returns the number
// of items deleted and the number kept because they were claimed.
func (q *Queue) Clear(ctx context.Context) (deleted, kept int, err error) {
	if err := q.retryRead(ctx, func() error { return q.conn.Sync(ctx, q.path) }); err != nil {
		return 0, 0, err
	}

	n, err := q.readListing(ctx)
	if err == nil {
		err = q.checkReallyEmpty(ctx, len(n.entries))
	}
	if err == nil && len(n.entries) > 0 {
		err = q.announceClear(ctx)
	}
	if err != nil {
		return 0, 0, err
	}

	var gone, claimed atomic.Int64
	err = forEachConcurrently(n.entries, func(_ int, e *entry) error {
		switch err := q.deleteUnclaimed(ctx, e.name, n.Delays[e.name]); {
		case err == nil:
			gone.Add(1)
		case errors.Is(err, ops.ErrNodeExists):
			claimed.Add(1)
		case !errors.Is(err, ops.ErrNoNode):
			return err
		}
		return nil
	})
	return int(gone.Load()), int(claimed.Load()), err
}

// announceClear records the time of a Clear by writing to the workers/ znode. A worker normally concludes
// that it is faulty if items that failed on it disappear, since other workers must have completed them. The
// mzxid of workers/ tells it that older items may have been cleared instead. announceClear does nothing if
// the znode is missing or not writable.
func (q *Queue) announceClear(ctx context.Context) error {
	write := []ops.Op{ops.SetOp(q.metaPath(recipelayout.QueueWorkers), nil, ops.Any)}
	err := q.write(ctx, write, func() (bool, error) { return false, nil }) // safe to retry
	if errors.Is(err, ops.ErrNoNode) || errors.Is(err, ops.ErrNoAuth) {
		return nil
	}
	return err
}

// lastClearZxid returns the zxid of the last announceClear, or 0.
func (q *Queue) lastClearZxid(ctx context.Context) (int64, error) {
	stat, _, err := q.conn.Exists(ctx, q.metaPath(recipelayout.QueueWorkers))
	if stat.Version == 0 {
		return 0, err
	}
	return stat.Mzxid, err
}

// deleteUnclaimed deletes the item with the given znode name. delay is the name of the item's znode under
// delayed/, which is deleted too, or "" if there is none. It fails with ops.ErrNodeExists if a consumer has
// claimed the item.
func (q *Queue) deleteUnclaimed(ctx context.Context, name, delay string) error {
	path, claim := q.entryPath(name), q.claimPath(name)
	if delay != "" {
		all := []ops.Op{txn.Delete(q.metaPath(recipelayout.QueueDelayed, delay)), txn.Delete(claim), txn.Delete(path)}
		if err := q.write(ctx, all, q.appliedIfDeleted(ctx, path)); !errors.Is(err, ops.ErrNoNode) {
			return err
		}
		// The delay has probably just elapsed, so treat the item as an ordinary one.
	}
	return q.write(ctx, []ops.Op{txn.Create(claim, nil), txn.Delete(claim), txn.Delete(path)}, q.appliedIfDeleted(ctx, path))
}
