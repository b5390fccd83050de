package ops_test

import (
	"errors"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// TestFencedWritesEndWithTheirZnode: writes that depend on a znode answer as they would without it, and change
// nothing once it is gone, whichever client sends them.
func TestFencedWritesEndWithTheirZnode(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	root := dial(t, servers)
	must(root.Create(t.Context(), "/chroot/locks", nil, ops.CreateOptions{Parents: true}))(t)
	c := dial(t, servers+"/chroot")
	lock := must(c.Create(t.Context(), "/locks/l-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t)
	other := must(c.Create(t.Context(), "/locks/l-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t)
	ctx := ops.Fence(ops.Fence(t.Context(), lock), other)

	if p := must(c.Create(ctx, "/a/deep/n-", []byte("one"), ops.CreateOptions{Parents: true, Sequential: true}))(t); p != "/a/deep/n-0000000000" {
		t.Errorf("created %s", p)
	}
	if s := must(c.Set(ctx, "/a", []byte("two"), 0))(t); s.Version != 1 || s.DataLength != 3 {
		t.Errorf("set: %+v", s)
	}
	create := func(path string) wire.MultiOp {
		return wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, ACL: wire.WorldACL()}}
	}
	if r := must(c.Multi(ctx, []wire.MultiOp{create("/m"), {Op: wire.OpSetData, Path: "/a", Version: 1}}))(t); len(r) != 2 || r[0].Path != "/m" || r[1].Stat.Version != 2 {
		t.Errorf("multi: %+v", r)
	}
	// An error of the write itself is reported unchanged.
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
		if !errors.Is(k.err, k.want) || k.err.Error() != k.text || errors.Is(k.err, ops.ErrFenced) {
			t.Errorf("%v, want %q", k.err, k.text)
		}
	}
	if err := c.Delete(ctx, "/m", ops.Any); err != nil {
		t.Error(err)
	}

	if err := c.Delete(t.Context(), other, ops.Any); err != nil {
		t.Fatal(err)
	}
	before := must(c.Stat(t.Context(), "/a"))(t)
	_, created := c.Create(ctx, "/late", nil, ops.CreateOptions{})
	_, set := c.Set(ctx, "/a", []byte("late"), ops.Any)
	_, multi := c.Multi(ctx, []wire.MultiOp{create("/late")})
	_, removed := c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true})
	for _, err := range []error{created, set, multi, removed, c.Delete(ctx, "/a/deep/n-0000000000", ops.Any)} {
		if !errors.Is(err, ops.ErrFenced) {
			t.Errorf("without the lock: %v", err)
		}
	}
	if after := must(c.Stat(t.Context(), "/a"))(t); after != before {
		t.Errorf("%+v, before %+v", after, before)
	}
	if _, ok, err := c.Exists(ctx, "/late"); ok || err != nil {
		t.Errorf("written late: %v %v", ok, err)
	}
	if names, _, err := c.Children(ctx, "/a/deep"); len(names) != 1 || err != nil {
		t.Errorf("%v %v", names, err)
	}
}
