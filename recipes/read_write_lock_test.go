package recipes_test

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

// TestReadersShareALock checks that readers hold a lock together, and that a later reader does not overtake a
// waiting writer.
func TestReadersShareALock(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	observer := dial(t, s)
	p := wiretest.NewProxy(t, firstServer(s))
	read := recipes.LockOptions{Kind: recipes.Reader}

	one := acquireWith(t, dial(t, s), "/l", read)
	two := acquireWith(t, dial(t, s), "/l", recipes.LockOptions{Kind: recipes.Reader, Try: true})
	writer := startWaiterWith(t, dial(t, s), observer, "/l", 3, recipes.LockOptions{})
	other := startWaiterWith(t, dial(t, s), observer, "/l", 4, recipes.LockOptions{Kind: recipes.Writer})
	late := startWaiterWith(t, dial(t, p.Addr), observer, "/l", 5, read)
	testwait.Until(t, "the late reader sets its watch", func() bool { return p.Peek()[wire.OpGetData] == 1 })
	p.Counts()

	release(t, one)
	if !writer.isWaiting() {
		t.Errorf("the writer's Acquire returned %v, want it to wait for the second reader", writer.err)
	}

	release(t, two)
	h := writer.awaitHeld(t)
	assert.True(t, other.isWaiting(), "the second writer must wait for the first")
	assert.True(t, late.isWaiting(), "the late reader must wait for the writers")

	release(t, h)
	h = other.awaitHeld(t)
	assert.Zero(t, p.Counts()[wire.OpGetChildren2], "queue listings by the reader, which only the nearest writer may wake")

	release(t, h)
	release(t, late.awaitHeld(t))
}

// TestWriterExcludesAllOtherHolders checks that a writer never shares the lock, even if some clients are configured
// for compatibility with Curator and others with kazoo.
func TestWriterExcludesAllOtherHolders(t *testing.T) {
	t.Parallel()

	const clients = 20
	s := startEnsemble(t)
	seed := uint64(1)

	var readers, writers atomic.Int32
	var wg sync.WaitGroup
	var most atomic.Int32
	rounds := testzk.EnvInt(t, "RECIPES_TURNS", 5)
	for i := range clients {
		c := dial(t, s)
		wg.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			for range rounds {
				kind := []recipes.Kind{recipes.Reader, recipes.Reader, recipes.Reader, recipes.Writer, recipes.Mutex}[random.IntN(5)]
				layout := []recipes.Layout{recipes.Curator, recipes.Both, recipes.Kazoo}[random.IntN(3)]
				h, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Kind: kind, Layout: layout})
				if !assert.NoError(t, err, "Acquire") {
					return
				}

				if kind == recipes.Reader {
					if n := readers.Add(1); n > most.Load() {
						most.Store(n)
					}
				} else if n := writers.Add(1); n != 1 {
					t.Errorf("got %v concurrent writers, want 1", n)
				}
				time.Sleep(time.Millisecond) // hold the lock long enough to detect a conflicting holder
				if r, w := readers.Load(), writers.Load(); r > 0 && w > 0 {
					t.Errorf("%v readers and %v writers hold the lock together, want only one kind", r, w)
				}

				if kind == recipes.Reader {
					readers.Add(-1)
				} else {
					writers.Add(-1)
				}
				assert.NoError(t, h.Release(t.Context()), "Release")
			}
		})
	}
	wg.Wait()

	t.Logf("seed %d: %d locks, at most %d readers at once", seed, clients*rounds, most.Load())
	assert.Empty(t, children(t, dial(t, s), "/l"), "remaining znodes")
}

// TestAcquireAllNeverDeadlocks checks that clients can request the same locks in different orders, and that each
// gets all of its locks or none.
func TestAcquireAllNeverDeadlocks(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	var inside [3]atomic.Int32
	paths := []string{"/a", "/b/c", "/d"}

	var wg sync.WaitGroup
	for i := range 6 {
		c := dial(t, s)
		wg.Go(func() {
			for round := range testzk.EnvInt(t, "RECIPES_TURNS", 5) {
				x, y := (i+round)%3, (i+round+1+i%2)%3
				h, err := recipes.AcquireAll(t.Context(), c, []string{paths[x], paths[y]}, recipes.LockOptions{})
				if !assert.NoError(t, err, "AcquireAll") {
					return
				}

				for _, k := range []int{x, y} {
					assert.Equal(t, int32(1), inside[k].Add(1), "concurrent holders of %v", paths[k])
				}
				for _, k := range []int{x, y} {
					inside[k].Add(-1)
				}

				assert.NoError(t, h.Release(t.Context()), "Release")
			}
		})
	}
	wg.Wait()

	c := dial(t, s)
	h := acquire(t, c, "/d")
	_, err := recipes.AcquireAll(t.Context(), c, paths, recipes.LockOptions{Try: true})
	assert.Error(t, err, "non-blocking AcquireAll while one of the locks is held")
	assert.Empty(t, children(t, c, "/a"), "remaining znodes")
	release(t, h)
}
