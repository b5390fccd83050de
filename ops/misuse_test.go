package ops_test

import (
	"context"
	"errors"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestNoPathLeavesTheChroot(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	plain, c, ctx := dial(t, servers), dial(t, servers+"/app"), t.Context()
	must(plain.Create(ctx, "/app", nil, ops.CreateOptions{}))(t)
	must(plain.Create(ctx, "/apples", nil, ops.CreateOptions{}))(t)
	valid := ops.CheckOp("/", ops.Any)
	for _, op := range []ops.Op{
		ops.DeleteOp("les", ops.Any), ops.DeleteOp("", ops.Any), ops.SetOp("les", []byte("x"), ops.Any), ops.CheckOp("les", ops.Any),
		ops.CreateOp("les/x", nil, ops.CreateOptions{}), ops.CreateOp("", nil, ops.CreateOptions{Sequential: true}),
	} {
		txn := []ops.Op{valid, op}
		_, multi := c.Multi(ctx, txn)
		_, _, thenChildren := c.MultiThenChildren(ctx, txn, "/")
		for _, err := range []error{multi, thenChildren, c.Commit(ctx, txn)} {
			if refused, ok := errors.AsType[*ops.RefusedError](err); !ok || refused.Index != 1 || !errors.Is(err, ops.ErrBadPath) {
				t.Errorf("%v %q: %v", op.Op, op.Path+op.Create.Path, err)
			}
		}
	}
	_, _, _, read := c.MultiThenGet(ctx, []ops.Op{valid}, "les")
	_, fenced := c.Set(ops.Fence(ctx, "les"), "/", nil, ops.Any)
	_, unchanged := c.DeleteUnchanged(ctx, []ops.Entry{{Path: "les"}}, ops.RemoveOptions{})
	for i, err := range []error{read, fenced, unchanged, c.Sync(ctx, "les"), c.DeleteSurely(ctx, "les", "les")} {
		if !errors.Is(err, ops.ErrBadPath) {
			t.Errorf("call %d: %v", i, err)
		}
	}
	if stat := must(plain.Stat(ctx, "/apples"))(t); stat.Version != 0 || stat.NumChildren != 0 {
		t.Errorf("the znode outside has changed: %+v", stat)
	}
	if made := must(c.Multi(ctx, []ops.Op{ops.CreateOp("/", nil, ops.CreateOptions{Sequential: true})}))(t); made[0].Path != "/0000000000" {
		t.Errorf("a sequential znode without a name in a transaction is %s", made[0].Path)
	}
	if made := must(c.Create(ctx, "/", nil, ops.CreateOptions{Sequential: true}))(t); made != "/0000000001" {
		t.Errorf("a sequential znode without a name is %s", made)
	}
}

func TestDialChecksTheChroot(t *testing.T) {
	t.Parallel()
	plain, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must(plain.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
	c := must(ops.Dial(ctx, ops.Config{Servers: []string{plain.Server()}, Chroot: "/"}))(t)
	defer c.Close()
	must(c.Stat(ctx, "/a"))(t)
	for _, chroot := range []string{"a", "/a/", "//"} {
		if _, err := ops.Dial(ctx, ops.Config{Servers: []string{plain.Server()}, Chroot: chroot}); !errors.Is(err, ops.ErrBadPath) {
			t.Errorf("%q: %v", chroot, err)
		}
	}
}

func TestRemoveTakesAnyVersionUnlessOneIsGiven(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must(c.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
	must(c.Set(ctx, "/a", nil, ops.Any))(t)
	for _, opts := range []ops.RemoveOptions{{Version: 2}, {ExactVersion: true}} {
		if _, err := c.Remove(ctx, "/a", opts); !errors.Is(err, ops.ErrBadVersion) {
			t.Errorf("%+v: %v", opts, err)
		}
	}
	must(c.Remove(ctx, "/a", ops.RemoveOptions{}))(t)
}

func TestTailEndsWithItsContextOrClose(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	if _, err := c.Tail(t.Context(), nil, false); !errors.Is(err, ops.ErrBadPath) {
		t.Errorf("without paths: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancelled, closed := must(c.Tail(ctx, []string{"/a"}, true))(t), must(c.Tail(t.Context(), []string{"/a"}, true))(t)
	open := must(c.Tail(t.Context(), []string{"/a"}, true))(t)
	cancel()
	closed.Close()
	closed.Close()
	patient, stop := context.WithTimeout(t.Context(), clustertest.Patience)
	defer stop()
	if err := cancelled.Wait(patient); err != nil {
		t.Fatal(err)
	}
	must(c.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)
	created := must(c.Stat(t.Context(), "/a"))(t).Czxid
	for _, tail := range []*ops.Tail{cancelled, closed} {
		if notices, seen, err := tail.Take(patient, 0); notices != nil || seen.Zxid >= created || !errors.Is(err, ops.ErrMissed) {
			t.Errorf("after the end: %v, up to %v: %v", notices, seen, err)
		}
	}
	if notices, _, err := open.Take(patient, 0); len(notices) != 1 {
		t.Errorf("another Tail of the session: %v, %v", notices, err)
	}
}
