package ops_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// A transaction cannot check a lock znode on another ensemble, so FenceAt uses a callback to verify before each
// write that the lock is still held.
func TestWritesCanBeFencedByALockOnAnotherEnsemble(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	must.Get(c.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)
	set := func(held bool, checkErr error) error {
		ctx := ops.FenceAt(t.Context(), nil, "/lock", func(context.Context) (bool, error) { return held, checkErr })
		_, err := c.Set(ctx, "/a", nil, ops.Any)
		return err
	}

	errCheck := errors.New("cannot check the lock")
	assert.NoError(t, set(true, nil), "Set while the lock is held")
	assert.ErrorIs(t, set(false, nil), ops.ErrFenced, "Set after the lock is lost")
	assert.ErrorIs(t, set(false, errCheck), errCheck, "Set while the lock's state is unknown")
	assert.Equal(t, int32(1), must.Get(c.Stat(t.Context(), "/a"))(t).Version, "number of applied writes")
}

// A fenced write is conditional on a lock znode. It behaves like a plain write while that znode exists, and changes
// nothing after the znode is deleted.
func TestFencedWritesFailAfterLockZnodeIsDeleted(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	root := dial(t, servers)
	must.Get(root.Create(t.Context(), "/chroot/locks", nil, ops.CreateOptions{Parents: true}))(t)
	c := dial(t, servers+"/chroot")
	lock := must.Get(c.Create(t.Context(), "/locks/l-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t)
	other := must.Get(c.Create(t.Context(), "/locks/l-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t)
	ctx := ops.Fence(ops.Fence(t.Context(), lock), other)

	p := must.Get(c.Create(ctx, "/a/deep/n-", []byte("one"), ops.CreateOptions{Parents: true, Sequential: true}))(t)
	assert.Equal(t, "/a/deep/n-0000000000", p, "Create /a/deep/n-: created path")

	s := must.Get(c.Set(ctx, "/a", []byte("two"), 0))(t)
	assert.Equal(t, int32(1), s.Version, "fenced Set: Version")
	assert.Equal(t, int32(3), s.DataLength, "fenced Set: DataLength")

	create := func(path string) wire.MultiOp {
		return wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, ACL: wire.WorldACL()}}
	}
	r := must.Get(c.Multi(ctx, []wire.MultiOp{create("/m"), {Op: wire.OpSetData, Path: "/a", Version: 1}}))(t)
	require.Len(t, r, 2, "fenced Multi: results")
	assert.Equal(t, "/m", r[0].Path, "fenced Multi: Path")
	assert.Equal(t, int32(2), r[1].Stat.Version, "fenced Multi: Version")

	// While the lock is held, a failed write must return its usual error, such as ErrNodeExists. It must not return
	// ErrFenced, which means that the lock was lost.
	_, exists := c.Create(ctx, "/a", nil, ops.CreateOptions{})
	_, version := c.Set(ctx, "/a", nil, 9)
	_, second := c.Multi(ctx, []wire.MultiOp{create("/never"), create("/m")})
	for _, k := range []struct {
		err, want error
		text      string
	}{
		{exists, ops.ErrNodeExists, "create /a: znode exists already"},
		{version, ops.ErrBadVersion, "set /a: version does not match"},
		{second, ops.ErrNodeExists, "create /m: znode exists already"},
		{c.Delete(ctx, "/a", ops.Any), ops.ErrNotEmpty, "rm /a: znode has children"},
		{c.Delete(ctx, "/none", ops.Any), ops.ErrNoNode, "rm /none: no such znode"},
	} {
		assert.ErrorIs(t, k.err, k.want, "error of a fenced write while the lock is held")
		assert.EqualError(t, k.err, k.text, "error of a fenced write while the lock is held")
		assert.NotErrorIs(t, k.err, ops.ErrFenced, "error of a fenced write while the lock is held")
	}

	assert.NoError(t, c.Delete(ctx, "/m", ops.Any), "Delete /m")

	require.NoError(t, c.Delete(t.Context(), other, ops.Any))
	before := must.Get(c.Stat(t.Context(), "/a"))(t)

	_, created := c.Create(ctx, "/late", nil, ops.CreateOptions{})
	_, set := c.Set(ctx, "/a", []byte("late"), ops.Any)
	_, multi := c.Multi(ctx, []wire.MultiOp{create("/late")})
	_, removed := c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true})
	for _, err := range []error{created, set, multi, removed, c.Delete(ctx, "/a/deep/n-0000000000", ops.Any)} {
		assert.ErrorIs(t, err, ops.ErrFenced, "fenced write after the lock was deleted")
	}

	assert.Equal(t, before, must.Get(c.Stat(t.Context(), "/a"))(t), "Stat /a")
	_, ok, err := c.Exists(ctx, "/late")
	assert.NoError(t, err, "Exists /late after the rejected writes")
	assert.False(t, ok, "Exists /late after the rejected writes")
	names, _, err := c.Children(ctx, "/a/deep")
	assert.NoError(t, err, "Children /a/deep")
	assert.Len(t, names, 1, "Children /a/deep")
}
