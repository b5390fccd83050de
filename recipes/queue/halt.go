package queue

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

var errHalted = errtext.New(recipes.ErrHalted, "halted: the queue has a dead letter (an item that failed permanently)")

// checkHalt returns errHalted if WorkOptions.Halt is set and the queue has a dead letter, which is an item
// that failed permanently.
func (w *worker) checkHalt(ctx context.Context) error {
	if !w.Halt {
		return nil
	}
	return w.q.retryRead(ctx, func() error {
		letters, err := w.q.countChildren(ctx, w.q.metaPath(recipelayout.QueueDead))
		if letters > 0 {
			return errHalted
		}
		return err
	})
}

// awaitHalt blocks until the queue has a dead letter, from any worker, and then returns errHalted.
func (w *worker) awaitHalt(ctx context.Context) error {
	dir := w.q.metaPath(recipelayout.QueueDead)
	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		names, _, change, err := w.q.conn.ChildrenW(ctx, dir)
		if errors.Is(err, ops.ErrNoNode) {
			return false, nil, w.q.createParent(ctx, dir)
		}
		if len(recipelayout.WithoutPlaceholders(names)) > 0 {
			err = errHalted
		}
		return false, change, err
	})
}
