package pool_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

// gate decides when tasks end.
type gate struct {
	begun chan string // gets the name of the worker for each task that starts
	ends  chan struct{}
}

func newGate() *gate { return &gate{begun: make(chan string), ends: make(chan struct{})} }

func (g *gate) work(t testing.TB, servers, name string, slots int) *localWorker {
	t.Helper()
	return work(t, servers, pool.WorkerOptions{Name: name, Slots: slots, Do: func(ctx context.Context, _ pool.Job) pool.Ending {
		for _, step := range []func() bool{
			func() bool {
				select {
				case g.begun <- name:
					return true
				case <-ctx.Done():
					return false
				}
			},
			func() bool {
				select {
				case <-g.ends:
					return true
				case <-ctx.Done():
					return false
				}
			},
		} {
			if !step() {
				break
			}
		}
		return pool.Ending{}
	}})
}

// All tasks take the same time: a round ends when every slot has run one.
func TestWorkersGetEqualShares(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const workers, slots, rounds = 5, 2, 15
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	g := newGate()
	for i := range workers {
		g.work(t, servers, "w"+strconv.Itoa(i), slots)
	}
	submit(t, c, make([]pool.Task, workers*slots*rounds)...)
	share := make(map[string]int)
	for round := range rounds {
		for i := range workers * slots {
			share[receive(t, g.begun, fmt.Sprintf("round %d has %d of %d tasks running: %v", round, i, workers*slots, share))]++
		}
		for range workers * slots {
			g.ends <- struct{}{}
		}
	}
	largest := 0
	for _, n := range share {
		largest = max(largest, n)
	}
	ratio := float64(largest) / (slots * rounds)
	t.Logf("the largest share is %.3f times the average: %v", ratio, share)
	if ratio > 1.1 {
		t.Errorf("the largest share is %.3f times the average", ratio)
	}
	finish(t, c)
}

func receive(t testing.TB, from <-chan string, what string) string {
	t.Helper()
	select {
	case s := <-from:
		return s
	case <-time.After(patience):
		t.Fatal(what)
		return ""
	}
}

// Running tasks stay with their worker when another dispatcher is elected.
func TestNewWorkerGetsTasksThatHaveNotStarted(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	g := newGate()
	submit(t, c, make([]pool.Task, 5)...)
	first := g.work(t, servers, "first", 2)
	for range 2 {
		receive(t, g.begun, "nothing runs")
	}
	g.work(t, servers, "second", 3)
	for range 3 {
		if name := receive(t, g.begun, "the second worker is given nothing"); name != "second" {
			t.Errorf("%s has started a task", name)
		}
	}
	held := first.conn
	names, _, err := held.Children(t.Context(), "/pool/leader")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if stat, there, err := held.Exists(t.Context(), "/pool/leader/"+name); err == nil && there && stat.EphemeralOwner == held.SessionID() {
			if err := held.DeleteSurely(t.Context(), "/pool/leader/"+name); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range 5 {
		g.ends <- struct{}{}
	}
	for id, r := range finish(t, c) {
		if r.State != "done" || r.Tries != 1 {
			t.Errorf("%s: %+v", id, r)
		}
	}
	if err := first.leave(t); err != nil {
		t.Error(err)
	}
}

// The same process can use the name for another worker at once.
func TestDrainedWorkerFinishesItsTaskAndGivesBackTheOthers(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	g := newGate()
	submit(t, c, make([]pool.Task, 3)...)
	first := g.work(t, servers, "w", 1)
	receive(t, g.begun, "nothing runs")
	first.once.Do(func() { close(first.drain) })
	until(t, "the other tasks wait again", func() bool {
		s, err := pool.Look(t.Context(), c, "/pool")
		return err == nil && s.Waiting == 2 && s.Running == 1
	})
	g.work(t, servers, "w", 2)
	for range 2 {
		receive(t, g.begun, "the second worker is given nothing")
	}
	for range 3 {
		g.ends <- struct{}{}
	}
	finish(t, c)
	if err := first.leave(t); err != nil {
		t.Error(err)
	}
}
