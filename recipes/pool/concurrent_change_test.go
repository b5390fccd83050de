package pool

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// racingPool returns a pool with the waiting task "t" and the worker "w.1". To simulate a race, a second client applies
// the operations in "change" just before the server receives the first request for which "matches" returns true.
func racingPool(t *testing.T, matches func(faultproxy.Request) bool, change ...wire.MultiOp) pool {
	other := testzk.Dial(t, clustertest.Start(t, 1))
	apply := func(all ...wire.MultiOp) {
		_, err := other.Multi(t.Context(), all)
		assert.NoError(t, err, "applying the concurrent change")
	}

	_, err := Submit(t.Context(), other, "/pool", []Task{{ID: "t"}})
	require.NoError(t, err)
	apply(txn.Create("/pool/workers/w.1", []byte("{}")), txn.Create("/pool/given/w.1", nil))

	var once sync.Once
	proxy := faultproxy.New(t, other.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if matches(r) {
			once.Do(func() { apply(change...) })
		}
		return faultproxy.Fate{}
	}})
	return newPool(testzk.Dial(t, proxy.Addr), "/pool")
}

func TestListIncludesConcurrentlyAssignedTask(t *testing.T) {
	t.Parallel()
	p := racingPool(t, func(r faultproxy.Request) bool { return strings.HasSuffix(r.Path, "/waiting") },
		txn.Delete("/pool/waiting/t"), txn.Create("/pool/given/w.1/t", marshalJSON(descriptor{Tries: 1})))
	lines, err := List(t.Context(), p.conn.Conn, p.path, States())
	require.NoError(t, err, "List")
	require.Len(t, lines, 1, "listed tasks")
	assert.Equal(t, "ready", lines[0].State, "state of the task")
}

func TestWorkerShutdownPreservesConcurrentStatusUpdate(t *testing.T) {
	t.Parallel()

	p := racingPool(t, func(r faultproxy.Request) bool { return r.Op == wire.OpSetData },
		ops.SetOp("/pool/workers/w.1", marshalJSON(workerProfile{Failing: true}), ops.Any))
	w := &worker{pool: p, name: "w.1"}
	w.assignments.init()

	requested := make(chan struct{})
	close(requested)
	w.watchLocalDrain(t.Context(), requested)

	s, err := Look(t.Context(), p.conn.Conn, p.path)
	require.NoError(t, err, "Look")
	assert.True(t, s.Workers[0].Drain, "the worker must be marked as draining")
	assert.True(t, s.Workers[0].Failing, "the worker must still be marked as failing")
}
