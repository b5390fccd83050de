package ops_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestRelativePathsCannotEscapeChroot(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	plain, c, ctx := dial(t, servers), dial(t, servers+"/app"), t.Context()
	must.Get(plain.Create(ctx, "/app", nil, ops.CreateOptions{}))(t)
	must.Get(plain.Create(ctx, "/apples", nil, ops.CreateOptions{}))(t)

	valid := ops.CheckOp("/", ops.Any)
	for _, op := range []ops.Op{
		ops.DeleteOp("les", ops.Any), ops.DeleteOp("", ops.Any), ops.SetOp("les", []byte("x"), ops.Any), ops.CheckOp("les", ops.Any),
		ops.CreateOp("les/x", nil, ops.CreateOptions{}), ops.CreateOp("", nil, ops.CreateOptions{Sequential: true}),
	} {
		txn := []ops.Op{valid, op}
		_, multi := c.Multi(ctx, txn)
		_, _, thenChildren := c.MultiThenChildren(ctx, txn, "/")
		for _, err := range []error{multi, thenChildren, c.Commit(ctx, txn)} {
			var refused *ops.RefusedError
			require.ErrorAs(t, err, &refused, "transaction with %v %q", op.Op, op.Path+op.Create.Path)
			assert.Equal(t, 1, refused.Index, "transaction with %v %q: Index", op.Op, op.Path+op.Create.Path)
			assert.ErrorIs(t, err, ops.ErrBadPath, "transaction with %v %q", op.Op, op.Path+op.Create.Path)
		}
	}

	_, _, _, read := c.MultiThenGet(ctx, []ops.Op{valid}, "les")
	_, fenced := c.Set(ops.Fence(ctx, "les"), "/", nil, ops.Any)
	_, unchanged := c.DeleteUnchanged(ctx, []ops.Entry{{Path: "les"}}, ops.RemoveOptions{})
	for i, err := range []error{read, fenced, unchanged, c.Sync(ctx, "les"), c.DeleteSurely(ctx, "les", "les")} {
		assert.ErrorIs(t, err, ops.ErrBadPath, "call %d with a relative path", i)
	}

	stat := must.Get(plain.Stat(ctx, "/apples"))(t)
	assert.Zero(t, stat.Version, "znode outside the chroot: Version")
	assert.Zero(t, stat.NumChildren, "znode outside the chroot: NumChildren")

	made := must.Get(c.Multi(ctx, []ops.Op{ops.CreateOp("/", nil, ops.CreateOptions{Sequential: true})}))(t)
	assert.Equal(t, "/0000000000", made[0].Path, "path of an unnamed sequential znode created by Multi")
	assert.Equal(t, "/0000000001", must.Get(c.Create(ctx, "/", nil, ops.CreateOptions{Sequential: true}))(t), "Create /: created path")
}

func TestDialRejectsMalformedChroot(t *testing.T) {
	t.Parallel()
	plain, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(plain.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
	c := must.Get(ops.Dial(ctx, ops.Config{Servers: []string{plain.Server()}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, Chroot: "/"}))(t)
	defer c.Close()
	must.Get(c.Stat(ctx, "/a"))(t)
	for _, chroot := range []string{"a", "/a/", "//"} {
		_, err := ops.Dial(ctx, ops.Config{Servers: []string{plain.Server()}, Chroot: chroot})
		assert.ErrorIs(t, err, ops.ErrBadPath, "Dial with the chroot %q", chroot)
	}
}

func TestVersionCheckIsOptionalWhenRemovingZnode(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
	must.Get(c.Set(ctx, "/a", nil, ops.Any))(t)
	for _, opts := range []ops.RemoveOptions{{IfVersion: new(int32(2))}, {IfVersion: new(int32(0))}} {
		_, err := c.Remove(ctx, "/a", opts)
		assert.ErrorIs(t, err, ops.ErrBadVersion, "Remove /a, %+v", opts)
	}

	_, err := c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true, IfVersion: new(int32(1))})
	assert.ErrorIs(t, err, ops.ErrBadArguments, "recursive Remove with IfVersion")
	must.Get(c.Remove(ctx, "/a", ops.RemoveOptions{}))(t)

	must.Get(c.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
	must.Get(c.Remove(ctx, "/a", ops.RemoveOptions{IfVersion: new(int32(0))}))(t)
}

func TestPersistentWatchStopsDeliveringEventsAfterCancelOrClose(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	_, err := c.Tail(t.Context(), nil, false)
	assert.ErrorIs(t, err, ops.ErrBadPath, "Tail without paths")

	ctx, cancel := context.WithCancel(t.Context())
	cancelled, closed := must.Get(c.Tail(ctx, []string{"/a"}, true))(t), must.Get(c.Tail(t.Context(), []string{"/a"}, true))(t)
	open := must.Get(c.Tail(t.Context(), []string{"/a"}, true))(t)

	cancel()
	closed.Close()
	closed.Close()

	waitCtx, stop := context.WithTimeout(t.Context(), testwait.Timeout)
	defer stop()
	require.NoError(t, cancelled.Wait(waitCtx))

	must.Get(c.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)
	created := must.Get(c.Stat(t.Context(), "/a"))(t).Czxid
	for _, tail := range []*ops.Tail{cancelled, closed} {
		notices, seen, err := tail.Take(waitCtx, 0)
		assert.Nil(t, notices, "Take on a stopped Tail: notices")
		assert.Less(t, seen.Zxid, created, "Take on a stopped Tail: Zxid")
		assert.ErrorIs(t, err, ops.ErrMissed, "Take on a stopped Tail")
	}

	notices, _, err := open.Take(waitCtx, 0)
	assert.NoError(t, err, "Take on the Tail that is still open")
	assert.Len(t, notices, 1, "Take on the Tail that is still open: notices")
}
