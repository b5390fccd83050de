package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
	sim "github.com/zooctl/zooctl/recipes/internal/simtest"
)

// holder is a process between getting a lock or a permit and the end of its work.
type holder struct {
	name   string
	conn   *ops.Conn
	shared bool
}

// holders are the processes that work under one lock or semaphore.
type holders map[*holder]bool

// rivals returns the holders that exclude h. A lease cannot protect a session that an operator has ended.
func (all holders) rivals(w *sim.World, h *holder) (names []string) {
	for other := range all {
		if other != h && !w.Expired(other.conn) && !w.Expired(h.conn) && (!other.shared || !h.shared) {
			names = append(names, other.name)
		}
	}
	return names
}

// work returns after d, or with false when the lock is lost.
func work(ctx context.Context, held *recipes.Held, d time.Duration) (finished bool) {
	select {
	case <-time.After(d):
		return true
	case <-held.Lost():
	case <-ctx.Done():
	}
	return false
}

func release(ctx context.Context, held *recipes.Held) error {
	ctx, cancel := context.WithTimeout(ctx, sim.SessionTimeout)
	defer cancel()
	return held.Release(ctx)
}

// expect fails the run unless err is nil or one of the reasons.
func expect(w *sim.World, p *sim.Process, err error, reasons ...error) {
	for _, reason := range reasons {
		if errors.Is(err, reason) {
			return
		}
	}
	if err != nil {
		w.Failf("%s fails with an unexpected error: %v", p.Name, err)
	}
}

func somePaths(p *sim.Process) []string {
	return [][]string{{"/l/a"}, {"/l/b"}, {"/l/a", "/l/b"}, {"/l/b", "/l/a"}}[p.Rand.IntN(4)]
}

func TestLockHasOneHolderAndGrowingFences(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		working := map[string]holders{"/l/a": {}, "/l/b": {}}
		fences := map[string]int64{}
		w.MaybeRevokePermission("/l")
		for i := range w.Between(2, 5) {
			w.StartClient(fmt.Sprint("client", i), w.Duration(5*time.Second), func(ctx context.Context, p *sim.Process) {
				for range 2 {
					paths, opts := somePaths(p), recipes.LockOptions{Try: p.Chance(0.1)}
					if p.Chance(0.3) {
						opts.Kind = recipes.Reader
					}
					if p.Chance(0.3) {
						opts.Wait = p.Duration(5 * time.Second)
					}
					err := p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
						held, err := recipes.AcquireAll(ctx, c, paths, opts)
						if err != nil {
							return err
						}
						h := &holder{p.Name, c, opts.Kind == recipes.Reader}
						p.Logf("holds %v", paths)
						w.WithCheckLock(func() {
							for _, path := range paths {
								if rivals := working[path].rivals(w, h); len(rivals) > 0 {
									w.Failf("%s holds %s beside %v", p.Name, path, rivals)
								}
								if !h.shared && !w.Expired(c) {
									if held.Fence() <= fences[path] {
										w.Failf("%s has the fence %d after %d", p.Name, held.Fence(), fences[path])
									}
									fences[path] = held.Fence()
								}
								working[path][h] = true
							}
						})
						work(ctx, held, p.Duration(3*time.Second))
						w.WithCheckLock(func() {
							for _, path := range paths {
								delete(working[path], h)
							}
						})
						_ = release(ctx, held) // the end of the session releases it, too
						return nil
					})
					expect(w, p, err, recipes.ErrBusy, recipes.ErrWaitTimeout, ops.ErrNoAuth, ops.ErrConnLost)
				}
			})
		}
	})
}

func TestElectionNamesTheLeaderThatWorks(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		leaders := holders{}
		for i := range w.Between(2, 4) {
			w.StartClient(fmt.Sprint("candidate", i), w.Duration(3*time.Second), func(ctx context.Context, p *sim.Process) {
				expect(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
					held, err := recipes.Acquire(ctx, c, "/e", recipes.LockOptions{Kind: recipes.Latch, Data: []byte(p.Name)})
					if err != nil {
						return err
					}
					h := &holder{name: p.Name, conn: c}
					w.WithCheckLock(func() {
						if rivals := leaders.rivals(w, h); len(rivals) > 0 {
							w.Failf("%s leads beside %v", p.Name, rivals)
						}
						leaders[h] = true
					})
					if l, err := election.Current(ctx, w.Operator, "/e"); !w.Expired(c) && (err != nil || l == nil || l.ID != p.Name) {
						w.Failf("%s leads, but the election names %v (%v)", p.Name, l, err)
					}
					term, end := election.Term(ctx, c, held.Node())
					work(term, held, 2*time.Second+p.Duration(5*time.Second))
					end()
					w.WithCheckLock(func() { delete(leaders, h) })
					_ = release(ctx, held) // the end of the session releases it, too
					return nil
				}))
			})
		}
		w.StartClient("resigner", w.Duration(sim.FaultWindow), func(ctx context.Context, p *sim.Process) {
			_ = p.WithSession(ctx, func(c *ops.Conn) error { // a failure breaks no promise here
				l, err := election.Current(ctx, c, "/e")
				if err != nil || l == nil {
					return err
				}
				if err := election.Resign(ctx, c, l, false, false); err != nil {
					return err
				}
				if _, there, _ := w.Operator.Exists(ctx, l.Node); there {
					w.Failf("%s still leads after it has resigned", l.ID)
				}
				return nil
			})
		})
	})
}
