package queue

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// A pool is easily mistaken for a queue. It would look like an empty queue whose dead letters are the pool's dead
// tasks. One path may serve as both, so a pool is rejected only until an item has been pushed to it.

const submitToPool hints.Hint = "{pool} is a pool, and its workers do not run queue items; to add a task, run `zooctl pool submit {pool} VALUE`"

// rejectPool fails with recipelayout.ErrIsPool if the queue's path is only a pool. It returns nil if the path is
// missing or the client may not list it.
func (q *Queue) rejectPool(ctx context.Context) error {
	if !q.layout.hasEntriesDir() {
		return nil
	}

	names, stat, err := q.listRoot(ctx)
	if err == nil {
		err = q.rejectListedPool(ctx, names, stat)
	}
	if errors.Is(err, ops.ErrNoNode) || errors.Is(err, ops.ErrNoAuth) {
		return nil
	}
	return err
}

// rejectListedPool is like rejectPool for a caller that has the result of listRoot.
func (q *Queue) rejectListedPool(ctx context.Context, names []string, stat ops.Stat) error {
	if !q.layout.hasEntriesDir() || slices.Contains(names, recipelayout.QueueEntries) {
		return nil
	}

	// A former pool keeps its settings, and the queue itself may have created "workers" and "dead" beside them.
	if !recipelayout.HasPoolOnlyChild(names) {
		return nil
	}

	// The settings are needed only to recognize a pool that has lost many of its children.
	var data []byte
	if stat.DataLength > 0 && !recipelayout.IsPool(nil, names) {
		err := q.retryRead(ctx, func() (err error) {
			data, _, err = q.conn.Get(ctx, q.path)
			return err
		})
		if err != nil {
			return err
		}
	}

	if recipelayout.IsPool(data, names) {
		return &queueError{recipelayout.ErrIsPool.Error(), fmt.Errorf("%w: %w", ErrBad, recipelayout.ErrIsPool)}
	}
	return nil
}

// warnOfPool warns if the queue's path is only a pool. It is called before the first item is added.
func (q *Queue) warnOfPool(ctx context.Context) {
	if errors.Is(q.rejectPool(ctx), recipelayout.ErrIsPool) {
		session.Warn(q.conn.Conn, submitToPool.With(q.path))
	}
}
