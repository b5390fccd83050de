package counter_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/counter"
)

func TestConcurrentAddsOnOneConnSendFewRequests(t *testing.T) {
	t.Parallel()
	const callers = 50
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c := testzk.Dial(t, p.Addr)
	shared := counter.New(c, "/n", counter.Text)

	for name, handle := range map[string]func() *counter.Counter{
		"a shared Counter":  func() *counter.Counter { return shared },
		"separate Counters": func() *counter.Counter { return counter.New(c, "/n", counter.Text) },
	} {
		require.NoError(t, shared.Set(t.Context(), 0), "Set")
		p.Counts()

		var adding sync.WaitGroup
		for range callers {
			adding.Go(func() {
				_, err := handle().Add(t.Context(), 1)
				assert.NoError(t, err, "Add with %s", name)
			})
		}
		adding.Wait()

		// A call's read can overtake the previous call's write, but only once in each of its two turns.
		counts := p.Counts()
		assert.LessOrEqual(t, counts[wire.OpSetData], 3*callers, "writes with %s", name)
		assert.Equal(t, counts[wire.OpSetData], counts[wire.OpGetData], "reads with %s", name)
		assert.EqualValues(t, callers, must.Get(shared.Get(t.Context()))(t), "value with %s", name)
	}
}

// TestAddBehindStalledAdd delays the reply to one call's write, so that later calls have to wait for their turn.
func TestAddBehindStalledAdd(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	direct := testzk.Dial(t, server)
	other := counter.New(direct, "/n", counter.Text)
	require.NoError(t, other.Set(t.Context(), 0), "Set")

	p := wiretest.NewProxy(t, server)
	shared := counter.New(testzk.Dial(t, p.Addr), "/n", counter.Text)
	var adding sync.WaitGroup
	add := func(delta, want int64) {
		got, err := shared.Add(t.Context(), delta)
		assert.NoError(t, err, "Add(%d)", delta)
		assert.Equal(t, want, got, "Add(%d)", delta)
	}

	caught, free := p.Catch(wire.OpSetData)
	adding.Go(func() { add(500, 500) })
	<-caught
	p.Hold()
	free()
	testwait.Until(t, "the write is applied", func() bool { return must.Get(other.Get(t.Context()))(t) == 500 })

	// A call that gives up reports an ordinary timeout, and adds nothing.
	short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	_, err := shared.Add(short, 1000)
	assert.ErrorIs(t, err, ops.ErrTimeout, "Add whose deadline passes while it waits")

	// The recreated znode has the same version as the stalled call's result, so only a read can tell them apart.
	require.NoError(t, direct.Delete(t.Context(), "/n", ops.Any))
	requireAdd(t, other, 7, 7)
	adding.Go(func() { add(1, 8) })
	p.Release()
	adding.Wait()
}
