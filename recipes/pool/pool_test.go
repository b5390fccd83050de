package pool_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

func TestEveryTaskIsDoneOnce(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	var list []pool.Task
	for i := range 250 {
		list = append(list, pool.Task{Payload: fmt.Appendf(nil, "payload %d", i)})
	}
	ids := submit(t, c, list...)
	if len(ids) != len(list) || !slices.IsSorted(ids) {
		t.Fatalf("%d names for %d tasks", len(ids), len(list))
	}
	for i := range 3 {
		work(t, servers, pool.WorkerOptions{Name: fmt.Sprint("w", i), Slots: 2, NeverLead: i == 0, Do: echo})
	}
	ended := finish(t, c)
	for i, id := range ids {
		if r := ended[id]; r.State != "done" || string(r.Output) != fmt.Sprintf("payload %d", i) || r.Tries != 1 {
			t.Fatalf("%s ended as %+v", id, r)
		}
	}
	if len(ended) != len(ids) {
		t.Errorf("%d tasks have ended, of %d", len(ended), len(ids))
	}
}

// journal records the order in which tasks start.
type journal struct {
	mu  sync.Mutex
	ids []string
}

func (j *journal) do(_ context.Context, job pool.Job) pool.Ending {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.ids = append(j.ids, job.Task)
	return pool.Ending{}
}

func TestTasksStartByPriorityAfterThoseTheyNeed(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "last", After: []string{"b", "c"}, Priority: 0}, pool.Task{ID: "c", Priority: 5, After: []string{"b"}}, pool.Task{ID: "b", Priority: 9})
	submit(t, c, pool.Task{ID: "first", Priority: 1})
	submit(t, c, pool.Task{ID: "d", Priority: 9, After: []string{"last"}})
	var j journal
	work(t, servers, pool.WorkerOptions{Do: j.do})
	finish(t, c)
	if want := []string{"first", "b", "c", "last", "d"}; !slices.Equal(j.ids, want) {
		t.Errorf("in the order %v, want %v", j.ids, want)
	}
}

func TestInvalidTasksAreRefused(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 3))
	submit(t, c, pool.Task{ID: "there"})
	for _, test := range []struct {
		list []pool.Task
		want error
		text string
	}{
		{[]pool.Task{{ID: "a", After: []string{"b"}}, {ID: "b", After: []string{"c"}}, {ID: "c", After: []string{"b"}}}, recipes.ErrBadData, "dependency cycle: b needs c needs b"},
		{[]pool.Task{{ID: "a", After: []string{"a"}}}, recipes.ErrBadData, `task "a" cannot depend on itself`},
		{[]pool.Task{{ID: "a", After: []string{"nobody"}}}, ops.ErrNoNode, `there is no task "nobody" to wait for`},
		{[]pool.Task{{ID: "there"}}, ops.ErrNodeExists, `task "there" has already been submitted`},
		{[]pool.Task{{ID: "a"}, {ID: "a"}}, recipes.ErrBadData, "duplicate task name a"},
		{[]pool.Task{{ID: "a/b"}}, recipes.ErrBadData, `invalid task name "a/b": must be a valid znode name without a slash`},
		{[]pool.Task{{Priority: 1000}}, recipes.ErrBadData, "invalid priority 1000: must be between 0 and 999"},
		{[]pool.Task{{Payload: make([]byte, pool.MaxPayload+1)}}, ops.ErrTooLarge, ""},
	} {
		ids, err := pool.Submit(t.Context(), c, "/pool", test.list)
		if !errors.Is(err, test.want) || (test.text != "" && err.Error() != test.text) || len(ids) > 0 {
			t.Errorf("%v: %v, %v", test.list, ids, err)
		}
	}
}

// Tasks that need a dead one are dead, too. Dead tasks can be revived.
func TestExitCodeDecidesAboutTheNextTry(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "bad", Tries: 2, Payload: []byte("x")}, pool.Task{ID: "hopeless"}, pool.Task{ID: "later"}, pool.Task{ID: "after", After: []string{"bad"}})
	var mu sync.Mutex
	tries, mended := make(map[string]int), false
	work(t, servers, pool.WorkerOptions{Do: func(_ context.Context, j pool.Job) pool.Ending {
		mu.Lock()
		defer mu.Unlock()
		tries[j.Task]++
		switch {
		case mended:
			return pool.Ending{Output: j.Payload}
		case j.Task == "bad":
			return pool.Ending{Code: 3, Output: []byte("oh")}
		case j.Task == "hopeless":
			return pool.Ending{Code: 65, Why: "no such thing"}
		case j.Task == "later" && tries["later"] < 3:
			return pool.Ending{Code: 75}
		}
		return pool.Ending{}
	}})
	ended := finish(t, c)
	for id, want := range map[string]string{
		"bad": "dead 3 2 exit code 3 oh", "hopeless": "dead 65 1 no such thing ", "later": "done 0 1  ", "after": "dead 0 0 it needs bad, which is dead ",
	} {
		r := ended[id]
		if got := fmt.Sprintln(r.State, r.Code, r.Tries, r.Why, string(r.Output)); got != want+"\n" {
			t.Errorf("%s: %q, want %q", id, got, want)
		}
	}
	mu.Lock()
	if tries["bad"] != 2 || tries["later"] != 3 || tries["after"] != 0 {
		t.Errorf("tries: %v", tries)
	}
	mended = true
	mu.Unlock()
	if ids, err := pool.Revive(t.Context(), c, "/pool", nil); err != nil || len(ids) != 3 {
		t.Fatal(ids, err)
	}
	ended = finish(t, c)
	if r := ended["bad"]; r.State != "done" || string(r.Output) != "x" || ended["after"].State != "done" {
		t.Errorf("revived: %+v", ended)
	}
}

func TestTaskThatKillsItsWorkersIsDeadInTheEnd(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "killer", Tries: 3}, pool.Task{ID: "innocent"})
	for range 4 {
		var h *localWorker
		ready := make(chan struct{})
		h = work(t, servers, pool.WorkerOptions{Do: func(ctx context.Context, j pool.Job) pool.Ending {
			<-ready
			if j.Task == "killer" {
				_ = h.conn.Close() // the dispatcher considers the worker dead
				<-ctx.Done()
			}
			return pool.Ending{}
		}})
		close(ready)
	}
	ended := finish(t, c)
	if r := ended["killer"]; r.State != "dead" || r.Tries != 3 {
		t.Errorf("killer: %+v", r)
	}
	if r := ended["innocent"]; r.State != "done" {
		t.Errorf("innocent: %+v", r)
	}
}

func TestCancelledTaskEnds(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "runs"}, pool.Task{ID: "waits", Tags: []string{"nobody"}})
	begun, broken := make(chan struct{}), make(chan struct{})
	work(t, servers, pool.WorkerOptions{Do: func(ctx context.Context, _ pool.Job) pool.Ending {
		close(begun)
		<-ctx.Done()
		close(broken)
		return pool.Ending{}
	}})
	<-begun
	if err := pool.Cancel(t.Context(), c, "/pool", []string{"runs", "waits"}); err != nil {
		t.Fatal(err)
	}
	<-broken
	if err := pool.Cancel(t.Context(), c, "/pool", []string{"runs"}); !errors.Is(err, ops.ErrNoNode) {
		t.Errorf("cancelled twice: %v", err)
	}
	for id, r := range finish(t, c) {
		if r.State != "dead" || r.Why != "cancelled" {
			t.Errorf("%s: %+v", id, r)
		}
	}
}

func TestForgetSkipsResultsThatAreGone(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	if err := pool.Cancel(t.Context(), c, "/pool", submit(t, c, pool.Task{ID: "a"}, pool.Task{ID: "b"})); err != nil {
		t.Fatal(err)
	}
	r := finish(t, c)
	for _, list := range [][]pool.Result{{r["a"]}, {r["a"], r["b"]}} {
		if err := pool.Forget(t.Context(), c, "/pool", list); err != nil {
			t.Fatal(err)
		}
	}
	if left := finish(t, c); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

func TestTasksThatFitOneByOneAreSubmitted(t *testing.T) {
	t.Parallel()
	tasks := slices.Repeat([]pool.Task{{Tags: []string{strings.Repeat("x", 15_000)}}}, 100)
	if ids := submit(t, dial(t, clustertest.Start(t, 3)), tasks...); len(ids) != len(tasks) {
		t.Errorf("%d of %d tasks", len(ids), len(tasks))
	}
}
