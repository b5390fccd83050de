package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
)

// holder is a process that has acquired a lock or permit and has not finished its work yet.
type holder struct {
	name   string
	conn   *ops.Conn
	shared bool
}

// holders is the set of processes that hold one lock or the permits of one semaphore.
type holders map[*holder]bool

// conflicting returns the names of the processes that violate mutual exclusion by holding the lock at the same time as
// h. It ignores a process whose session the simulator expired early, because that process had no time to stop working.
func (hs holders) conflicting(w *sim.World, h *holder) (names []string) {
	for other := range hs {
		if other != h && !w.Expired(other.conn) && !w.Expired(h.conn) && (!other.shared || !h.shared) {
			names = append(names, other.name)
		}
	}
	return names
}

// workWhileHeld simulates work that takes d. It returns false if the lock is lost or ctx is canceled first.
func workWhileHeld(ctx context.Context, held *recipes.Held, d time.Duration) (finished bool) {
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

// allowErrors fails the simulation unless err is nil or matches one of the given errors.
func allowErrors(w *sim.World, p *sim.Process, err error, reasons ...error) {
	for _, reason := range reasons {
		if errors.Is(err, reason) {
			return
		}
	}
	if err != nil {
		w.Failf("%v failed with %v, want nil or one of %v", p.Name, err, reasons)
	}
}

func randomLockPaths(p *sim.Process) []string {
	return [][]string{{"/l/a"}, {"/l/b"}, {"/l/a", "/l/b"}, {"/l/b", "/l/a"}}[p.Rand.IntN(4)]
}

func TestLockIsExclusiveAndFencingTokensIncrease(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		working := map[string]holders{"/l/a": {}, "/l/b": {}}
		fences := map[string]int64{}
		w.MaybeRevokePermission("/l")

		for i := range w.Between(2, 5) {
			w.StartClient(fmt.Sprint("client", i), w.Duration(5*time.Second), func(ctx context.Context, p *sim.Process) {
				for range 2 {
					paths, opts := randomLockPaths(p), recipes.LockOptions{Try: p.Chance(0.1), KeepParents: p.Chance(0.5)}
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
								if others := working[path].conflicting(w, h); len(others) > 0 {
									w.Failf("%v holds %v together with %v, want no conflicting holder", p.Name, path, others)
								}
								if !h.shared && !w.Expired(c) {
									if held.Fence() <= fences[path] {
										w.Failf("%v got the fencing token %v, want more than %v", p.Name, held.Fence(), fences[path])
									}
									fences[path] = held.Fence()
								}
								working[path][h] = true
							}
						})

						workWhileHeld(ctx, held, p.Duration(3*time.Second))

						w.WithCheckLock(func() {
							for _, path := range paths {
								delete(working[path], h)
							}
						})
						_ = release(ctx, held) // if the release fails, closing the session deletes the ephemeral znodes
						return nil
					})
					allowErrors(w, p, err, recipes.ErrBusy, recipes.ErrWaitTimeout, ops.ErrNoAuth, ops.ErrConnLost)
				}
			})
		}
	})
}

// checkVisibleToLibraries fails the simulation unless the first znode that each library recognizes belongs to leader.
func checkVisibleToLibraries(ctx context.Context, w *sim.World, leader *ops.Conn) {
	names, _, err := w.Operator.Children(ctx, "/e")
	slices.SortFunc(names, ops.BySequence)
	for _, mark := range []string{"-latch-", "-lock-", "__lock__"} {
		var first ops.Stat
		if i := slices.IndexFunc(names, func(name string) bool { return strings.Contains(name, mark) }); i >= 0 {
			first, _, err = w.Operator.Exists(ctx, "/e/"+names[i])
		}
		if first.EphemeralOwner != leader.SessionID() && !w.Expired(leader) {
			w.Failf("the first %s znode of %v does not belong to the leader (error: %v)", mark, names, err)
		}
	}
}

// An election must never have two leaders, and election.Current must return the current leader. Some candidates have a
// single znode, like those of Curator. The others must be visible to every library.
func TestElectionHasOneLeaderAndCurrentReportsIt(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		leaders := holders{}
		for i := range w.Between(2, 4) {
			w.StartClient(fmt.Sprint("candidate", i), w.Duration(3*time.Second), func(ctx context.Context, p *sim.Process) {
				opts := recipes.LockOptions{Kind: recipes.Latch, Data: []byte(p.Name)}
				if p.Chance(0.3) {
					opts.Layout = recipes.Curator
				}

				allowErrors(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
					held, err := recipes.Acquire(ctx, c, "/e", opts)
					if err != nil {
						return err
					}

					h := &holder{name: p.Name, conn: c}
					w.WithCheckLock(func() {
						if others := leaders.conflicting(w, h); len(others) > 0 {
							w.Failf("%v is the leader together with %v, want one leader", p.Name, others)
						}
						leaders[h] = true
					})
					if l, err := election.Current(ctx, w.Operator, "/e"); !w.Expired(c) && (err != nil || l == nil || l.ID != p.Name) {
						w.Failf("Current() = %v, %v; want %v", l, err, p.Name)
					}
					if opts.Layout == "" {
						checkVisibleToLibraries(ctx, w, c)
					}

					term, end := election.Term(ctx, c, held.Node())
					workWhileHeld(term, held, 2*time.Second+p.Duration(5*time.Second))
					end()

					w.WithCheckLock(func() { delete(leaders, h) })
					_ = release(ctx, held) // if the release fails, closing the session deletes the ephemeral znodes
					return nil
				}))
			})
		}

		w.StartClient("resigner", w.Duration(sim.FaultWindow), func(ctx context.Context, p *sim.Process) {
			_ = p.WithSession(ctx, func(c *ops.Conn) error { // ignore the error, because injected faults may make this client fail
				l, err := election.Current(ctx, c, "/e")
				if err != nil || l == nil {
					return err
				}
				if err := election.Resign(ctx, c, l, false, false); err != nil {
					return err
				}

				if _, exists, _ := w.Operator.Exists(ctx, l.Node); exists {
					w.Failf("%s still leads after it has resigned", l.ID)
				}
				return nil
			})
		})
	})
}
