package simtest_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// A task waits for one dependency that no worker can run yet. The results of its other dependencies are pruned.
func TestPoolRunsTaskWhoseSuccessfulDependenciesWerePruned(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.Must(pool.Init(ctx, w.Operator, "/p", manyTries))
		submit(ctx, w, pool.Task{ID: "slow", Tags: []string{"late"}})
		var fast []string
		for i := range w.Between(1, 6) {
			id := fmt.Sprint("fast", i)
			submit(ctx, w, pool.Task{ID: id, Payload: []byte(id)})
			fast = append(fast, id)
		}
		after := slices.Insert(slices.Clone(fast), w.Rand.IntN(len(fast)+1), "slow")
		submit(ctx, w, pool.Task{ID: "join", Payload: []byte("join"), After: after})

		for i := range w.Between(1, 2) {
			startWorker(w, fmt.Sprint("worker", i), pool.WorkerOptions{})
		}
		for _, id := range fast {
			awaitResult(ctx, w, id, id)
		}

		w.Eventually(func() string {
			data, _, err := w.Operator.Get(ctx, "/p/waiting/join")
			var stored struct{ After []string }
			if err != nil || json.Unmarshal(data, &stored) != nil || !slices.Equal(stored.After, []string{"slow"}) {
				return fmt.Sprintf("the stored descriptor is %s (error: %v), want only the dependency slow", data, err)
			}
			return ""
		})
		for _, id := range fast {
			w.Must(w.Operator.Delete(ctx, "/p/done/"+id, ops.Any))
		}

		startWorker(w, "late", pool.WorkerOptions{Tags: []string{"late"}})
		awaitResult(ctx, w, "join", "join")
	})
}
