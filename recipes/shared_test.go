package recipes_test

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

// TestReadersShareALock: readers hold a lock together, and keep to their place behind a writer.
func TestReadersShareALock(t *testing.T) {
	t.Parallel()
	s := servers(t)
	looker := dial(t, s)
	p := wiretest.NewProxy(t, first(s))
	read := recipes.LockOptions{Kind: recipes.Reader}
	one := acquireAs(t, dial(t, s), "/l", read)
	two := acquireAs(t, dial(t, s), "/l", recipes.LockOptions{Kind: recipes.Reader, Try: true})
	writer := waitAs(t, dial(t, s), looker, "/l", 3, recipes.LockOptions{})
	other := waitAs(t, dial(t, s), looker, "/l", 4, recipes.LockOptions{Kind: recipes.Writer})
	late := waitAs(t, dial(t, p.Addr), looker, "/l", 5, read)
	until(t, "it watches", func() bool { return p.Peek()[wire.OpGetData] == 1 })
	p.Counts()
	release(t, one)
	if !writer.waits() {
		t.Errorf("%v", writer.err)
	}
	release(t, two)
	h := writer.has(t)
	if !other.waits() || !late.waits() {
		t.Errorf("%v %v", other.err, late.err)
	}
	release(t, h)
	h = other.has(t)
	if got := p.Counts(); got[wire.OpGetChildren2] != 0 {
		t.Errorf("a reader is woken for a writer that is not the last before it: %v", got)
	}
	release(t, h)
	release(t, late.has(t))
}

// TestWriterIsAlone has readers and writers of every kind and layout ask at random.
func TestWriterIsAlone(t *testing.T) {
	t.Parallel()
	const clients = 20
	s := servers(t)
	seed := uint64(1)
	var readers, writers atomic.Int32
	var wg sync.WaitGroup
	var most atomic.Int32
	rounds := clustertest.EnvInt(t, "RECIPES_TURNS", 5)
	for i := range clients {
		c := dial(t, s)
		wg.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			for range rounds {
				kind := []recipes.Kind{recipes.Reader, recipes.Reader, recipes.Reader, recipes.Writer, recipes.Mutex}[random.IntN(5)]
				layout := []recipes.Layout{recipes.Curator, recipes.Both, recipes.Kazoo}[random.IntN(3)]
				h, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Kind: kind, Layout: layout})
				if err != nil {
					t.Error(err)
					return
				}
				if kind == recipes.Reader {
					if n := readers.Add(1); n > most.Load() {
						most.Store(n)
					}
				} else if n := writers.Add(1); n != 1 {
					t.Errorf("%d writers", n)
				}
				time.Sleep(time.Millisecond) // the work
				if r, w := readers.Load(), writers.Load(); r > 0 && w > 0 {
					t.Errorf("%d readers and %d writers", r, w)
				}
				if kind == recipes.Reader {
					readers.Add(-1)
				} else {
					writers.Add(-1)
				}
				if err := h.Release(t.Context()); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	t.Logf("seed %d: %d locks, at most %d readers at once", seed, clients*rounds, most.Load())
	if left := children(t, dial(t, s), "/l"); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
}

// TestManyLocksNeverDeadlock: clients that ask for the same locks in another order never wait for each other, and hold
// all of them or none.
func TestManyLocksNeverDeadlock(t *testing.T) {
	t.Parallel()
	s := servers(t)
	var inside [3]atomic.Int32
	paths := []string{"/a", "/b/c", "/d"}
	var wg sync.WaitGroup
	for i := range 6 {
		c := dial(t, s)
		wg.Go(func() {
			for round := range clustertest.EnvInt(t, "RECIPES_TURNS", 5) {
				x, y := (i+round)%3, (i+round+1+i%2)%3
				h, err := recipes.AcquireAll(t.Context(), c, []string{paths[x], paths[y]}, recipes.LockOptions{})
				if err != nil {
					t.Error(err)
					return
				}
				for _, k := range []int{x, y} {
					if n := inside[k].Add(1); n != 1 {
						t.Errorf("%d have %s", n, paths[k])
					}
				}
				for _, k := range []int{x, y} {
					inside[k].Add(-1)
				}
				if err := h.Release(t.Context()); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	c := dial(t, s)
	h := acquire(t, c, "/d")
	if _, err := recipes.AcquireAll(t.Context(), c, paths, recipes.LockOptions{Try: true}); err == nil {
		t.Error("one is taken")
	}
	if left := children(t, c, "/a"); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
	release(t, h)
}
