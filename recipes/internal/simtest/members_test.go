package simtest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/shard"
)

func TestGroupMembersRejoinAfterFaults(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		n := w.Between(1, 3)
		for i := range n {
			w.StartService(fmt.Sprint("member", i), w.Duration(5*time.Second), func(ctx context.Context, p *sim.Process) {
				m := group.Member{ID: p.Name, Unique: p.Chance(0.5)} // its own lost session must not count as another member
				allowErrors(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error { return m.Stay(ctx, c, "/g") }))
			})
		}

		w.Schedule(w.Duration(sim.FaultWindow), func(ctx context.Context) {
			_ = w.Operator.Delete(ctx, "/g/member0", ops.Any) // ignore the error, because member0 may not have joined yet
		})

		w.AwaitFaultsOver()
		w.Eventually(func() string {
			if list, err := group.List(ctx, w.Operator, "/g", false); len(list) != n {
				return fmt.Sprintf("List() = %v, %v; want %d members", list, err, n)
			}
			return ""
		})
	})
}

func TestEachShardKeyHasOneOwnerEvenIfAnotherClientFailsToJoin(t *testing.T) {
	testkind.Slow(t)
	keys := []string{"a", "b", "c"}

	sim.Run(t, func(ctx context.Context, w *sim.World) {
		working, starts := map[string]holders{"a": {}, "b": {}, "c": {}}, 0
		for i := range w.Between(1, 2) {
			w.StartService(fmt.Sprint("member", i), w.Duration(5*time.Second), func(ctx context.Context, p *sim.Process) {
				p.RestartOnFailure(ctx, func(c *ops.Conn) error {
					return shard.Join(ctx, c, "/s", keys, shard.Options{Name: p.Name, Do: func(ctx context.Context, key string, _ *recipes.Held) {
						h := &holder{name: p.Name, conn: c}
						p.Logf("works on %s", key)
						w.WithCheckLock(func() {
							if others := working[key].conflicting(w, h); len(others) > 0 {
								w.Failf("%v works on %v together with %v, want one owner", p.Name, key, others)
							}
							working[key][h] = true
							starts++
						})

						<-ctx.Done()
						w.WithCheckLock(func() { delete(working[key], h) })
					}})
				})
			})
		}

		allAtWork := func() (unmet string) {
			w.WithCheckLock(func() {
				for _, key := range keys {
					if len(working[key]) != 1 {
						unmet = fmt.Sprintf("%d members work on %s, want 1", len(working[key]), key)
					}
				}
			})
			return unmet
		}
		w.AwaitFaultsOver()
		w.Eventually(allAtWork)

		var before int
		w.WithCheckLock(func() { before = starts })
		w.StartClient("stranger", 0, func(ctx context.Context, p *sim.Process) {
			allowErrors(w, p, p.WithSession(ctx, func(c *ops.Conn) error {
				return shard.Join(ctx, c, "/s", []string{"x"}, shard.Options{Name: p.Name, Do: func(context.Context, string, *recipes.Held) {}})
			}), recipes.ErrBadData)
		})

		w.Wait()
		await.Sleep(ctx, 2*time.Second)
		w.Eventually(allAtWork)
		w.WithCheckLock(func() {
			if starts != before {
				w.Failf("a rejected member caused %v keys to restart, want 0", starts-before)
			}
		})
	})
}
