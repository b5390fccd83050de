package ops_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// everyWrite returns a function for each way to write to the existing znode /a.
func everyWrite(ctx context.Context, c *ops.Conn) map[string]func() error {
	errOf := func(_ any, err error) error { return err }
	create := func(o ops.CreateOptions) func() error {
		return func() error { return errOf(c.Create(ctx, "/a/new", nil, o)) }
	}
	txn := []wire.MultiOp{ops.SetOp("/a", nil, ops.Any)}

	return map[string]func() error{
		"Create":            create(ops.CreateOptions{}),
		"sequential Create": create(ops.CreateOptions{Sequential: true, Parents: true}),
		"ephemeral Create":  create(ops.CreateOptions{Ephemeral: true}),
		"container Create":  create(ops.CreateOptions{Container: true}),
		"TTL Create":        create(ops.CreateOptions{TTL: time.Hour}),
		"Delete":            func() error { return c.Delete(ctx, "/a", ops.Any) },
		"Set":               func() error { return errOf(c.Set(ctx, "/a", nil, ops.Any)) },
		"SetACL":            func() error { return errOf(c.SetACL(ctx, "/a", wire.WorldACL(), ops.Any)) },
		"Multi":             func() error { return errOf(c.Multi(ctx, txn)) },
		"MultiThenChildren": func() error {
			_, _, err := c.MultiThenChildren(ctx, txn, "/")
			return err
		},
		"Update": func() error {
			return errOf(c.Update(ctx, "/a", func([]byte, ops.Stat) ([]byte, error) { return []byte("new"), nil }))
		},
	}
}

func TestNoWriteIsResentIfItsOutcomeIsUnknown(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	must.Get(direct.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)

	var nextCode atomic.Int32
	c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op.IsWrite() {
			return faultproxy.Fate{Code: wire.Code(nextCode.Swap(0))}
		}
		return faultproxy.Fate{}
	}})

	writes := everyWrite(t.Context(), c)
	check := func(name string, code wire.Code) {
		nextCode.Store(int32(code))
		require.ErrorIs(t, writes[name](), ops.ErrOutcomeUnknown, "%s after the reply %q", name, code)
	}

	for name := range writes {
		check(name, wire.CodeOperationTimeout)
		check(name, wire.CodeRequestTimeout)
		check(name, wire.CodeSystemError)
	}
	check("Set", wire.CodeConnectionLoss) // only once, because the client delays repeated reconnects
}

func TestNoFencedWriteIsAppliedIfAnyLockIsLost(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
	before := must.Get(c.Stat(ctx, "/a"))(t)

	fenceAt := func(ctx context.Context, node string) context.Context {
		return ops.FenceAt(ctx, []string{c.Server()}, node, staleLockCheck)
	}

	for lost, fenced := range map[string]context.Context{
		"the second lock of Fence": ops.Fence(ctx, "/", "/gone"),
		"the lock outside Fence":   ops.Fence(fenceAt(ctx, "/gone"), "/"),
		"the lock outside FenceAt": fenceAt(ops.Fence(ctx, "/gone"), "/"),
	} {
		for name, write := range everyWrite(fenced, c) {
			want := ops.ErrFenced
			if name == "SetACL" {
				want = ops.ErrNoFence
			}
			require.ErrorIs(t, write(), want, "%s without %s", name, lost)
		}
	}

	assert.Equal(t, before, must.Get(c.Stat(ctx, "/a"))(t), "Stat /a")
}

// staleLockCheck imitates a separate check that passes just before the lock is lost.
func staleLockCheck(context.Context) (bool, error) { return true, nil }

func TestLockUnderAnotherAddressOfTheEnsembleIsCheckedInTheTransaction(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	must.Get(direct.Create(t.Context(), "/lock", nil, ops.CreateOptions{}))(t)
	c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpMulti || r.Op == wire.OpSetData {
			assert.NoError(t, direct.Delete(t.Context(), "/lock", ops.Any), "Delete /lock")
		}
		return faultproxy.Fate{}
	}})
	_, err := c.Set(ops.FenceAt(t.Context(), []string{direct.Server()}, "/lock", staleLockCheck), "/", nil, ops.Any)
	assert.ErrorIs(t, err, ops.ErrFenced, "Set whose lock is deleted while the request is in flight")
}
