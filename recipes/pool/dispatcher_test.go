package pool

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The dispatcher is the worker that is elected to assign tasks. It must stop assigning tasks once its election znode
// is deleted. The next dispatcher must assign each remaining task exactly once.
func TestDispatcherCannotAssignTasksAfterLosingLeadership(t *testing.T) {
	t.Parallel()

	ctx := t.Context()
	servers := strings.Split(clustertest.Start(t, 3), ",")
	c := must.Get(ops.Dial(ctx, ops.Config{Servers: servers, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout}))(t)
	defer func() { _ = c.Close() }()

	_, err := Submit(ctx, c, "/pool", make([]Task, 20))
	require.NoError(t, err)
	p := newPool(c, "/pool")
	for _, name := range []string{"a.1", "b.1"} {
		me := marshalJSON(workerProfile{Slots: 20})
		for _, node := range []string{p.subpath(workersDir, name), p.subpath(assignedDir, name)} {
			_, err := c.Create(ctx, node, me, ops.CreateOptions{})
			require.NoError(t, err, "Create")
		}
	}

	elect := func() *dispatcher {
		election := must.Get(c.Create(ctx, p.subpath(electionDir, "election-"), nil, ops.CreateOptions{Sequential: true}))(t)
		d := newDispatcher(p, election, t.Logf, t.Logf)
		d.done = ctx.Done()
		require.NoError(t, errors.Join(d.loadWorkers(ctx), d.refresh(ctx)))
		return d
	}

	count := func() (open, assigned int) {
		list := must.Get(p.unfinishedTasks(ctx))(t)
		for _, e := range list {
			if e.worker != "" {
				assigned++
			}
		}
		return len(list), assigned
	}

	old := elect()
	require.NoError(t, old.assign(ctx, old.planAssignments(5)))

	batch := old.planAssignments(15)
	require.NoError(t, c.Delete(ctx, old.electionNode, ops.Any))
	assert.Len(t, batch, 15, "planned assignments")
	assert.ErrorIs(t, old.assign(ctx, batch), errDeposed, "assign by the deposed dispatcher")

	open, assigned := count()
	assert.Equal(t, 20, open, "unfinished tasks")
	assert.Equal(t, 5, assigned, "assigned tasks")

	require.NoError(t, elect().runRound(ctx))
	open, assigned = count()
	assert.Equal(t, 20, open, "after the next election: unfinished tasks")
	assert.Equal(t, 20, assigned, "after the next election: assigned tasks")
}
