//go:build linux || darwin

package costtest

import (
	"context"
	"fmt"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// The first push of a day deletes the IDs of earlier days. Overlapping pushes must not each repeat that work.
func TestOverlappingPushesDeleteOldIDsOnce(t *testing.T) {
	const (
		oldDay      = root + "/ids/1999-01-01"
		oldIDs      = 1000
		maxRequests = oldIDs + 700
	)

	pushWithID := func(ctx context.Context, m member, c *ops.Conn) error {
		q, err := queue.Open(c, queue.Place{Path: root})
		if err != nil {
			return err
		}

		_, err = q.Push(ctx, make([][]byte, 1), queue.PushOptions{ID: m.Name})
		return err
	}

	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		f := newFleet(ctx, w, onSignal(pushWithID), oneConn, 32, nil)
		for i := range oldIDs {
			f.create(fmt.Sprint(oldDay, "/id-", i), "")
		}

		allUseQueue(f)
		f.wantAtMost("requests", f.cost.requests, maxRequests)

		_, exists, err := w.Operator.Exists(ctx, oldDay)
		w.Must(err)
		if exists {
			w.Failf("%s exists after the pushes, want it deleted", oldDay)
		}
	}, assumedFeatures...)
}

// Finishing an item fires the first idle consumer's watches on both the entries and the claims.
func TestFinishedItemWakesIdleConsumerOnce(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		w.Must(pushItems(ctx, w.Operator, 2))
		item, err := claimItem(ctx, w.Operator)
		if w.Must(err); err != nil {
			return
		}

		// The second claim stays, so the idle consumer keeps watching the claims.
		_, err = claimItem(ctx, w.Operator)
		w.Must(err)

		f := newFleet(ctx, w, calls(awaitItem), sessions, 1, nil)
		f.start(f.size)
		f.sleep(startupTime)
		f.takeLoads()

		w.Must(item.Done(ctx))
		f.sleep(time.Second)

		// The consumer prefetches the ACL, lists the queue with three reads, sets two watches and lists it again.
		_, load := f.takeLoads()
		f.wantAtMost("reads", load.Reads, 9)
	}, assumedFeatures...)
}
