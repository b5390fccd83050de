package pool

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The next dispatcher gives each task to one worker.
func TestDispatcherThatLostTheElectionGivesNoMoreTasks(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	servers := strings.Split(clustertest.Start(t, 3), ",")
	c, err := ops.Dial(ctx, ops.Config{Servers: servers, SessionTimeout: 30 * time.Second, ConnectTimeout: 20 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err := Submit(ctx, c, "/pool", make([]Task, 20)); err != nil {
		t.Fatal(err)
	}
	p := newPool(c, "/pool")
	for _, name := range []string{"a.1", "b.1"} {
		me := marshalJSON(workerProfile{Slots: 20})
		for _, node := range []string{p.subpath(workersDir, name), p.subpath(assignedDir, name)} {
			if _, err := c.Create(ctx, node, me, ops.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	elect := func() *dispatcher {
		election, err := c.Create(ctx, p.subpath(electionDir, "election-"), nil, ops.CreateOptions{Sequential: true})
		if err != nil {
			t.Fatal(err)
		}
		d := newDispatcher(p, election, t.Logf)
		d.done = ctx.Done()
		if err := errors.Join(d.loadWorkers(ctx), d.refresh(ctx)); err != nil {
			t.Fatal(err)
		}
		return d
	}
	count := func() (open, assigned int) {
		list, err := p.unfinishedTasks(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range list {
			if e.worker != "" {
				assigned++
			}
		}
		return len(list), assigned
	}

	old := elect()
	if err := old.assign(ctx, old.planAssignments(5)); err != nil {
		t.Fatal(err)
	}
	batch := old.planAssignments(15)
	if err := c.Delete(ctx, old.electionNode, ops.Any); err != nil {
		t.Fatal(err)
	}
	if err := old.assign(ctx, batch); len(batch) != 15 || !errors.Is(err, errDeposed) {
		t.Errorf("a dispatcher that lost the election has given out %d tasks: %v", len(batch), err)
	}
	if open, assigned := count(); open != 20 || assigned != 5 {
		t.Errorf("%d tasks, %d of them with workers; want 20 and 5", open, assigned)
	}
	if err := elect().runRound(ctx); err != nil {
		t.Fatal(err)
	}
	if open, assigned := count(); open != 20 || assigned != 20 {
		t.Errorf("after the next election %d tasks, %d of them with workers; want 20 and 20", open, assigned)
	}
}
