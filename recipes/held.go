package recipes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/budget"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/lease"
)

// Held is one or more locks that are held together. It may be used by several goroutines. It is a
// [runner.Lease].
//
// [runner.Lease]: https://pkg.go.dev/github.com/zooctl/zooctl/recipes/runner#Lease
type Held struct {
	*lease.Lease
	c      *ops.Conn
	paths  []string
	names  []string // a znode for each path
	kind   Kind
	layout Layout
	fence  int64
	clock  time.Duration // server clock minus local clock
	terms  Terms
	tell   func(line string)
	mark   string // another znode that Release deletes, unless the lock was lost; may be ""
}

// now returns the time of the servers' clock.
func (h *Held) now() time.Time { return time.Now().Add(h.clock) }

// Path returns the path of the lock, the first in order if there are several.
func (h *Held) Path() string { return h.paths[0] }

// Paths returns the paths of all locks, in order.
func (h *Held) Paths() []string { return h.paths }

// Fence returns a number that is greater than that of every earlier holder of any lock of the
// ensemble: the id of the transaction that created the znode. The target of a write can refuse a
// number that is smaller than one it has seen.
func (h *Held) Fence() int64 { return h.fence }

// Release deletes the znodes in one transaction. After a failure it may be called again. The lease ends with
// the first call, so Lost is not closed after that.
func (h *Held) Release(ctx context.Context) error {
	_, err := h.release(ctx)
	return err
}

// release is Release. lost is the reason if it finds that the lock was lost before.
func (h *Held) release(ctx context.Context) (lost, err error) {
	h.Stop()
	// There is no heartbeat any more that would leave a silent server.
	late := time.AfterFunc(budget.Budget{Timeout: h.c.SessionTimeout()}.ReplyTimeout(), h.c.Cut)
	defer late.Stop()
	nodes := h.Nodes()
	if h.mark != "" && h.Err() == nil {
		nodes = append(nodes, h.mark)
	}
	err = h.deleteOnce(ctx, nodes)
	if err == nil {
		return nil, nil
	}
	if bad, ok := errors.AsType[*ops.Error](err); ok && errors.Is(err, ops.ErrNoNode) && bad.Path != h.mark {
		lost, nodes = lease.ErrDeleted, h.Nodes()
	}
	if err := h.c.DeleteSurely(ctx, nodes...); err != nil && h.c.Err() == nil {
		return lost, fmt.Errorf("release %s: %w", h.Path(), err)
	}
	if errors.Is(h.c.Err(), ops.ErrSessionExpired) && time.Now().Before(h.Deadline()) { // ended by a user, not by this wait
		lost = h.c.Err()
	}
	return lost, nil
}

// deleteOnce deletes znodes with one request, so that a missing one was not deleted by an earlier attempt.
func (h *Held) deleteOnce(ctx context.Context, nodes []string) error {
	if len(nodes) == 1 {
		return h.c.Delete(ctx, nodes[0], ops.Any)
	}
	var txn []wire.MultiOp
	for _, node := range nodes {
		txn = append(txn, ops.DeleteOp(node, ops.Any))
	}
	_, err := h.c.Multi(ctx, txn)
	return err
}
