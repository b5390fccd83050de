package pool_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

func numbered(prefix string, n, tries int) []pool.Task {
	list := make([]pool.Task, n)
	for i := range list {
		list[i] = pool.Task{ID: fmt.Sprint(prefix, i), Tries: tries}
	}
	return list
}

func TestBrokenWorkerKillsNoTaskAndBacksOffUntilItSucceeds(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := dial(t, servers)
	var mended atomic.Bool
	work(t, servers, pool.WorkerOptions{Name: "broken", Do: func(context.Context, pool.Job) pool.Ending {
		if mended.Load() {
			return pool.Ending{}
		}
		return pool.Ending{Code: 1}
	}})
	work(t, servers, pool.WorkerOptions{Name: "healthy", Do: func(context.Context, pool.Job) pool.Ending {
		time.Sleep(20 * time.Millisecond) // so the broken worker has less to do
		return pool.Ending{}
	}})
	states := func() map[string]bool {
		s, _ := pool.Look(t.Context(), c, "/pool") // there is no pool at first
		failing := map[string]bool{}
		for _, w := range s.Workers {
			failing[w.Name] = w.Failing
		}
		return failing
	}
	until(t, "both have joined", func() bool { return len(states()) == 2 })
	submit(t, c, numbered("a", 20, 2)...)
	for id, r := range finish(t, c) {
		if r.State != "done" {
			t.Errorf("%s: %+v", id, r)
		}
	}
	until(t, "the broken worker is named", func() bool { s := states(); return s["broken"] && !s["healthy"] })

	submit(t, c, numbered("b", 10, 1)...)
	for id, r := range finish(t, c) {
		if r.State != "done" {
			t.Errorf("the only try of %s went to the failing worker: %+v", id, r)
		}
	}
	mended.Store(true)
	round := 0
	until(t, "it is healthy again", func() bool {
		round++
		submit(t, c, numbered(fmt.Sprint("c", round, "-"), 2, 2)...)
		finish(t, c)
		return !states()["broken"]
	})
}

func TestFaultOfTheWorkerCostsNoTry(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := dial(t, servers)
	submit(t, c, numbered("t", 5, 1)...)
	fault := errors.New("no program")
	err := pool.Work(t.Context(), c, "/pool", pool.WorkerOptions{Slots: 2, Do: func(context.Context, pool.Job) pool.Ending {
		return pool.Ending{Code: 127, Err: fault}
	}})
	if !errors.Is(err, fault) {
		t.Errorf("the worker has ended with %v", err)
	}
	if err := pool.Work(t.Context(), c, "/pool", pool.WorkerOptions{UntilEmpty: true, Do: echo}); err != nil {
		t.Fatal(err)
	}
	if s, err := pool.Look(t.Context(), c, "/pool"); err != nil || s.Done != 5 {
		t.Errorf("%+v, %v", s, err)
	}
}
