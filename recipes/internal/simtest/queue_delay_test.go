package simtest_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestItemsThatBecomeDueTogetherCostFewWrites(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		const workers, items = 32, 300

		w.AllowBursts = true
		f := newIdleFleet(ctx, t, w)
		f.addBusy(workers, 1, newOrderLog().command(lasting(0.2)))

		delayed := queue.PushOptions{Delay: 2 * time.Second}
		w.Must(newDeliveryLog(w).push(ctx, w.Operator, delayed, numberedNames("item", items)...))
		await.Sleep(ctx, time.Second)
		f.takeLoad()
		f.finish(items)

		_, writes := f.takeLoad()
		wantAtMost(w, "writes", writes, 4*items)
	})
}

// A batch of delays cannot be ended as a whole if a user has deleted a part of it.
func TestDelayedItemsStartAfterPartsOfADelayWereDeleted(t *testing.T) {
	testkind.Unix(t, "queue workers")
	t.Parallel()

	for _, dir := range []string{"/q/taken", "/q/delayed"} {
		t.Run(ops.Base(dir), func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				const items = 10

				f := newIdleFleet(ctx, t, w)
				delayed := queue.PushOptions{Delay: 2 * time.Second}
				w.Must(newDeliveryLog(w).push(ctx, w.Operator, delayed, numberedNames("item", items)...))

				names, _, err := w.Operator.Children(ctx, dir)
				w.Must(err)
				w.Must(w.Operator.Delete(ctx, ops.Join(dir, slices.Min(names)), ops.Any))

				f.addBusy(2, 1, newOrderLog().command(lasting(0)))
				f.finish(items - 1)
			})
		})
	}
}
