package pool

import (
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// A queue is easily mistaken for a pool. It would look like a pool whose tasks have all finished. One path may serve
// as both, so a queue is rejected only until it has been made a pool.

const pushToQueue hints.Hint = "{queue} is a queue and now also a pool, but queue workers do not run tasks; to add an item, run `zooctl queue push {queue} VALUE`"

// isQueue reports whether a znode with the given children is a queue.
func isQueue(children []string) bool {
	return slices.Contains(recipelayout.Recognize(children), recipelayout.Queue)
}

// errIsQueue returns an error that matches both kind and recipelayout.ErrIsQueue.
func (p pool) errIsQueue(kind error) error {
	return errtext.New(fmt.Errorf("%w: %w", kind, recipelayout.ErrIsQueue), "%s is not a pool: it is a queue", p.path)
}
