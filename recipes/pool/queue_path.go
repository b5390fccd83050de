package pool

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// isOnlyQueue reports whether a znode is a queue, and not also a pool. A queue is easily mistaken for a pool whose
// tasks have all finished, but its workers would never run a task.
//
// A former pool keeps its settings, and a queue has children named "workers" and "dead" too, so these prove nothing.
func isOnlyQueue(data []byte, children []string) bool {
	isPool := recipelayout.IsPool(data, children) && recipelayout.HasPoolOnlyChild(children)
	return !isPool && slices.Contains(recipelayout.Recognize(children), recipelayout.Queue)
}

// rejectDrainedQueue fails if the znode is a queue in a layout that has no children but its items. Such a queue keeps
// its bookkeeping znodes in a sibling.
func (p pool) rejectDrainedQueue(ctx context.Context) error {
	_, isQueue, err := p.conn.Exists(ctx, p.path+recipelayout.QueueSiblingSuffix)
	switch {
	case isQueue:
		return p.errIsQueue(recipes.ErrBadData)
	case errors.Is(err, ops.ErrNoAuth):
		return nil
	}
	return err
}

// errIsQueue returns an error that matches both kind and recipelayout.ErrIsQueue.
func (p pool) errIsQueue(kind error) error {
	return errtext.New(fmt.Errorf("%w: %w", kind, recipelayout.ErrIsQueue), "%s is not a pool: it is a queue", p.path)
}
