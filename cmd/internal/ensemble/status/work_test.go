package status_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

func TestPoolTaskAgesFromItsSubmission(t *testing.T) {
	t.Parallel()
	c := connect(t)

	for i, test := range []struct {
		name, descriptor, value string
		started, ages           bool
	}{
		{"waiting after a failure", "waiting/t", `{"failed":1}`, false, true},
		{"postponed", "waiting/t", `{"tries":3,"later":1}`, false, true},
		{"assigned", "given/w/t", `{}`, false, true},
		{"postponed and trying again", "given/w/t", `{"tries":3,"later":1}`, true, true},
		{"first attempt", "given/w/t", `{}`, true, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			root := fmt.Sprint("/", i)
			createZnodes(t, c, root, poolTree+" p/tasks/t")
			submitted := must.Get(c.Stat(t.Context(), root+"/p/tasks/t"))(t)
			testwait.Until(t, "the clock has advanced by a millisecond", func() bool { return time.Now().UnixMilli() > submitted.Ctime })

			createZnodes(t, c, root, "p/"+test.descriptor+"="+test.value)
			wantBacklog := 1
			if test.started {
				must.Get(c.Set(t.Context(), root+"/p/"+test.descriptor, []byte(test.value), ops.Any))(t)
				wantBacklog = 0
			}

			var wantOldest time.Time
			if test.ages {
				wantOldest = submitted.Created().UTC()
			}

			pool := collect(t, c, root, 0).Jobs[0]
			oldest, _ := pool.Oldest.Get()
			backlog, _ := pool.Backlog.Get()
			assert.Equal(t, wantOldest, oldest, "start of the longest wait")
			assert.Equal(t, wantBacklog, backlog, "backlog")
		})
	}
}

func TestPoolStatusNeedsNoAccessToPayloads(t *testing.T) {
	t.Parallel()
	c := connect(t)

	createZnodes(t, c, "/private", poolTree+" !p/tasks/t p/waiting/t={}")
	queued := must.Get(c.Stat(t.Context(), "/private/p/waiting/t"))(t)

	pool := collect(t, c, "/private", 0).Jobs[0]
	oldest, _ := pool.Oldest.Get()
	backlog, _ := pool.Backlog.Get()
	assert.EqualValues(t, "waiting", pool.State, "state with an unreadable payload")
	assert.Equal(t, queued.Created().UTC(), oldest, "start of the longest wait")
	assert.Equal(t, 1, backlog, "backlog")

	createZnodes(t, c, "/hidden", poolTree+" !p/tasks/t !p/waiting/t={}")
	assert.EqualValues(t, "unknown", collect(t, c, "/hidden", 0).Jobs[0].State, "state if the descriptor is unreadable too")
}

func TestFinishedItemsAreNotCountedOnClickHouseKeeper(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/q", "taken entries/entry-100-#0 entries/entry-100-#1")
	require.NoError(t, c.Delete(t.Context(), "/q/entries/entry-100-0000000000", ops.Any))

	finished := func(c *ops.Conn) (int, bool) {
		report := collect(t, c, "/q", 0)
		require.NoError(t, report.CountFinished(t.Context(), c), "CountFinished")
		return report.Jobs[0].Finished.Get()
	}

	n, _ := finished(c)
	assert.Equal(t, 1, n, "finished items on ZooKeeper")

	_, known := finished(testzk.Dial(t, faultproxy.New(t, c.Server(), faultproxy.Keeper(true)).Addr))
	assert.False(t, known, "the count is known on Keeper")
}
