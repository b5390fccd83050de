package ops_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// refuseMultiReads returns rules that refuse a multiRead like a server whose limits it exceeds. They count the
// plain getData requests in plainReads.
func refuseMultiReads(plainReads *atomic.Int32, exceedsLimit func([]wire.MultiOp) bool) faultproxy.Rules {
	return faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetData {
			plainReads.Add(1)
		}
		if r.Op == wire.OpMultiRead && exceedsLimit(r.Ops) {
			return faultproxy.Fate{Code: wire.CodeBadArguments}
		}
		return faultproxy.Fate{}
	}}
}

func TestReadAllAdaptsToMultiReadLimits(t *testing.T) {
	t.Parallel()
	const n = 3000
	direct := dial(t, clustertest.Start(t, 1))
	paths := createZnodes(t, direct, "/t/a", n, 1)

	oversized := func(path string) func([]wire.MultiOp) bool {
		return func(reads []wire.MultiOp) bool {
			return slices.ContainsFunc(reads, func(op wire.MultiOp) bool { return op.Path == path })
		}
	}

	for name, test := range map[string]struct {
		exceedsLimit func([]wire.MultiOp) bool
		plainReads   int32
	}{
		"100 operations":         {func(reads []wire.MultiOp) bool { return len(reads) > 100 }, 0},
		"oversized first znode":  {oversized(paths[0]), 1},
		"oversized middle znode": {oversized(paths[n/2]), 1},
	} {
		var plainReads atomic.Int32
		c, p := behindProxy(t, direct, refuseMultiReads(&plainReads, test.exceedsLimit))

		// The first read may have sent most batches before it meets a refusal. The second starts with what the
		// session has learned.
		for _, pass := range []string{name + ", first read", name + ", second read"} {
			found := must.Get(c.ReadAll(t.Context(), paths, ops.Want{Data: true}))(t)
			unread := slices.IndexFunc(found, func(f ops.Found) bool { return len(f.Data) != 1 })
			assert.Equal(t, -1, unread, "%s: index of the first znode without its value", pass)
			assert.Equal(t, test.plainReads, plainReads.Swap(0), "%s: plain reads", pass)
			assert.LessOrEqual(t, p.Requests.Swap(0), int32(n/10), "%s: requests", pass)
		}
	}
}

// The data and the children of one znode are two operations, so no multiRead is accepted.
func TestReadAllWorksIfMultiReadAllowsOneOperation(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	paths := createZnodes(t, direct, "/t/a", 20, 1)
	c, _ := behindProxy(t, direct, refuseMultiReads(new(atomic.Int32), func(reads []wire.MultiOp) bool { return len(reads) > 1 }))

	found := must.Get(c.ReadAll(t.Context(), append(paths, "/t"), ops.Want{Data: true, Children: true}))(t)
	for i, path := range paths {
		assert.Len(t, found[i].Data, 1, "value of %s", path)
	}
	assert.Len(t, found[len(paths)].Children, len(paths), "children of /t")
}

func TestReadAllReportsBadArgumentsWithAnotherCause(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	paths := createZnodes(t, direct, "/t/a", 20, 1)
	c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpMultiRead || r.Op == wire.OpGetData {
			return faultproxy.Fate{Code: wire.CodeBadArguments}
		}
		return faultproxy.Fate{}
	}})

	_, err := c.ReadAll(t.Context(), paths, ops.Want{Data: true})
	require.ErrorIs(t, err, ops.ErrBadArguments, "ReadAll")
}
