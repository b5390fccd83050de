package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func TestNextHolderWaitsForConfiguredDelayAfterLockIsLost(t *testing.T) {
	testkind.Slow(t)
	const delay = time.Second
	sim.Run(t, func(_ context.Context, w *sim.World) {
		unfinished := map[string]string{} // maps each lock path to its last holder, if that holder did not finish its work

		for i := range w.Between(3, 5) {
			w.StartClient(fmt.Sprint("client", i), w.Duration(3*time.Second), func(ctx context.Context, p *sim.Process) {
				paths := randomLockPaths(p)
				_ = p.RetryOnExpiry(ctx, func(c *ops.Conn) error { // ignore the error, because injected faults may make this client fail
					held, err := recipes.AcquireAll(ctx, c, paths, recipes.LockOptions{Terms: recipes.Terms{Delay: delay}})
					if err != nil {
						return err
					}

					began := time.Now()
					if err := held.Settle(ctx); err != nil {
						return errors.Join(err, release(ctx, held))
					}

					p.Logf("works under %v", paths)
					w.WithCheckLock(func() {
						for _, path := range paths {
							if last := unfinished[path]; last != "" && time.Since(began) < delay && !w.Expired(c) {
								w.Failf("%v started under %v after %v, want a delay of %v because %v lost that lock", p.Name, path, time.Since(began), delay, last)
							}
							unfinished[path] = p.Name
						}
					})

					finished := workWhileHeld(ctx, held, p.Duration(3*time.Second))
					if p.Chance(0.3) {
						p.Expire(ctx)
						finished = workWhileHeld(ctx, held, time.Minute)
					}

					w.WithCheckLock(func() {
						for _, path := range paths {
							if finished && unfinished[path] == p.Name {
								delete(unfinished, path)
							}
						}
					})
					return release(ctx, held)
				})
			})
		}
	})
}
