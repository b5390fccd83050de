package pool

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// cancelFixture is a pool with the worker "w.1" and enough waiting tasks for several batches.
type cancelFixture struct {
	t      *testing.T
	direct *ops.Conn
	tasks  []Task
	ids    []string
}

func newCancelFixture(t *testing.T, count, payloadBytes int) *cancelFixture {
	f := &cancelFixture{t: t, direct: testzk.Dial(t, clustertest.Start(t, 1))}
	for i := range count {
		id := fmt.Sprintf("t%03d", i)
		f.tasks = append(f.tasks, Task{ID: id, Payload: bytes.Repeat([]byte(id), payloadBytes/len(id))})
	}

	f.ids = must.Get(Submit(t.Context(), f.direct, "/pool", f.tasks))(t)
	f.apply(txn.Create("/pool/workers/w.1", []byte("{}")), txn.Create("/pool/given/w.1", nil))
	return f
}

func (f *cancelFixture) apply(all ...wire.MultiOp) {
	_, err := f.direct.Multi(f.t.Context(), all)
	assert.NoError(f.t, err, "changing the pool")
}

func (f *cancelFixture) assign(id string) {
	f.apply(txn.Delete("/pool/waiting/"+id), txn.Create("/pool/given/w.1/"+id, marshalJSON(descriptor{Tries: 1})))
}

// cancelAll calls CancelAll through a proxy, which asks atFirstWrite what to do with the first cancellation.
func (f *cancelFixture) cancelAll(ctx context.Context, atFirstWrite func() faultproxy.Fate) ([]string, error) {
	var once sync.Once
	proxy := faultproxy.New(f.t, f.direct.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) (fate faultproxy.Fate) {
		if slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return strings.HasPrefix(op.Create.Path, "/pool/dead/") }) {
			once.Do(func() { fate = atFirstWrite() })
		}
		return fate
	}})
	return CancelAll(ctx, testzk.Dial(f.t, proxy.Addr), "/pool")
}

// wantCancelled checks that no task is unfinished, and that the given ones can be revived with their own payloads.
func (f *cancelFixture) wantCancelled(tasks []Task) {
	for _, dir := range []string{"tasks", "waiting", "given/w.1"} {
		assert.Empty(f.t, clustertest.Children(f.t, f.direct, "/pool/"+dir), "children of %s", dir)
	}

	dead := must.Get(newPool(f.direct, "/pool").allResults(f.t.Context(), deadDir))(f.t)
	slices.SortFunc(dead, func(a, b Result) int { return strings.Compare(a.Task, b.Task) })
	require.Len(f.t, dead, len(tasks), "dead tasks")
	for i, r := range dead {
		assert.Equal(f.t, reasonCancelled, r.Why, "failure reason of %s", r.Task)
		assert.True(f.t, bytes.Equal(tasks[i].Payload, r.Payload), "%s must keep its payload", r.Task)
	}
}

func TestCancelAllCancelsEachTaskOnce(t *testing.T) {
	t.Parallel()

	for _, tc := range []struct {
		name         string
		atFirstWrite func(*cancelFixture) faultproxy.Fate
	}{
		{"no fault", func(*cancelFixture) faultproxy.Fate { return faultproxy.Fate{} }},
		{"lost request", func(*cancelFixture) faultproxy.Fate { return faultproxy.Fate{Cut: true} }},
		{"lost reply", func(*cancelFixture) faultproxy.Fate { return faultproxy.Fate{CutReply: true} }},
		{"a task is assigned", func(f *cancelFixture) faultproxy.Fate {
			f.assign("t070")
			return faultproxy.Fate{}
		}},
		{"a task has an old result", func(f *cancelFixture) faultproxy.Fate {
			f.apply(txn.Create("/pool/dead/t070", nil))
			return faultproxy.Fate{}
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			f := newCancelFixture(t, 150, 8)
			f.assign("t000")

			got, err := f.cancelAll(t.Context(), func() faultproxy.Fate { return tc.atFirstWrite(f) })
			require.NoError(t, err, "CancelAll")
			assert.ElementsMatch(t, f.ids, got, "IDs returned by CancelAll")
			f.wantCancelled(f.tasks)
		})
	}
}

func TestCancelAllOmitsATaskThatHasJustFinished(t *testing.T) {
	t.Parallel()
	f := newCancelFixture(t, 150, 8)

	got, err := f.cancelAll(t.Context(), func() faultproxy.Fate {
		f.apply(txn.Delete("/pool/waiting/t000"), txn.Delete("/pool/tasks/t000"))
		return faultproxy.Fate{}
	})
	require.NoError(t, err, "CancelAll")
	assert.Equal(t, f.ids[1:], got, "IDs returned by CancelAll")
	f.wantCancelled(f.tasks[1:])
}

func TestCancelAllSplitsBatchesOfLargePayloads(t *testing.T) {
	t.Parallel()
	f := newCancelFixture(t, 20, 100_000)

	got, err := CancelAll(t.Context(), f.direct, "/pool")
	require.NoError(t, err, "CancelAll")
	assert.Equal(t, f.ids, got, "IDs returned by CancelAll")
	f.wantCancelled(f.tasks)
}

func TestInterruptedCancelAllReportsAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	f := newCancelFixture(t, 10, 8)

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	got, err := f.cancelAll(ctx, func() faultproxy.Fate {
		interrupt()
		return faultproxy.Fate{CutReply: true}
	})
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "CancelAll")
	assert.Empty(t, got, "IDs returned by CancelAll")
}
