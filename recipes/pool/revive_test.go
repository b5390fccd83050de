package pool_test

import (
	"context"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

// failFirstRun makes each task with a payload dead at its first run. It needs a worker with one slot.
func failFirstRun() func(context.Context, pool.Job) pool.Ending {
	ran := make(map[string]bool)
	return func(_ context.Context, j pool.Job) pool.Ending {
		if len(j.Payload) == 0 || ran[j.Task] {
			return pool.Ending{}
		}
		ran[j.Task] = true
		return pool.Ending{Code: 65}
	}
}

func TestReviveBringsBackDependents(t *testing.T) {
	t.Parallel()
	e := clustertest.New(t)
	c := e.Connect()
	submit(t, c,
		pool.Task{ID: "a", Payload: []byte("fail")},
		pool.Task{ID: "b", Payload: []byte("fail")},
		pool.Task{ID: "child", After: []string{"a"}},
		pool.Task{ID: "grandchild", After: []string{"child"}},
		pool.Task{ID: "both", After: []string{"a", "b"}},
		pool.Task{ID: "cancelled", After: []string{"a"}},
	)
	if err := pool.Cancel(t.Context(), c, "/pool", []string{"cancelled"}); err != nil {
		t.Fatal(err)
	}
	work(t, e.Servers(), pool.WorkerOptions{Name: "w", Slots: 1, Do: failFirstRun()})
	for _, want := range [][]string{{"a", "child", "grandchild"}, {"b", "both"}} {
		finish(t, c)
		if got, err := pool.Revive(t.Context(), c, "/pool", want[:1]); err != nil || !slices.Equal(got, want) {
			t.Fatalf("revived %v (%v), want %v", got, err, want)
		}
	}
	for id, r := range finish(t, c) {
		if (r.State == "dead") != (id == "cancelled") {
			t.Errorf("%s is %s: %s", id, r.State, r.Why)
		}
	}
}

func TestReviveWhileDependentsAreDying(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := clustertest.New(t)
	c := e.Connect()
	submit(t, c, pool.Task{ID: "a", Payload: []byte("fail")})
	submit(t, c, slices.Repeat([]pool.Task{{After: []string{"a"}}}, 100)...)
	work(t, e.Servers(), pool.WorkerOptions{Name: "w", Slots: 1, Do: failFirstRun()})
	halting := pool.Waiter{Path: "/pool", Halt: true}
	if _, err := halting.Wait(t.Context(), c, patience); err != nil {
		t.Fatal(err)
	}
	if _, err := pool.Revive(t.Context(), c, "/pool", []string{"a"}); err != nil {
		t.Fatal(err)
	}
	for id, r := range finish(t, c) {
		if r.State != "done" {
			t.Fatalf("%s is %s: %s", id, r.State, r.Why)
		}
	}
}
