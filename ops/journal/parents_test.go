package journal_test

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/journal"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// If a lost reply counted as permission, the undo of a move would delete the only copy.
func TestUndoRepeatsThePermissionCheckAfterALostReply(t *testing.T) {
	c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
	must(c.Create(ctx, "/t/closed/x", []byte("v"), ops.CreateOptions{Parents: true}))(t)
	must(c.SetACL(ctx, "/t/closed", []wire.ACL{{Perms: wire.PermAll &^ wire.PermCreate, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
	must(c.Create(ctx, "/t/closed/x/child", nil, ops.CreateOptions{}))(t) // a subtree is restored after the deletions
	var d journal.Draft
	if err := d.AddRemoval(ctx, c, "/t/closed/x"); err != nil {
		t.Fatal(err)
	}
	d.Add(journal.Change{Path: "/t/moved", New: &journal.State{Data: []byte("v"), ACL: wire.WorldACL()}})
	entry := must(j.Save(journal.Entry{}, &d))(t)
	must(c.Create(ctx, "/t/moved", []byte("v"), ops.CreateOptions{}))(t)
	must(c.Remove(ctx, "/t/closed/x", ops.RemoveOptions{Recursive: true}))(t)
	before := export(t, c)

	var checks atomic.Int32
	p := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		isCheck := len(r.Ops) == 2 && r.Ops[0].Create.Path == "/t/closed/x" && r.Ops[1].Create.Path == "/t/closed/x"
		return faultproxy.Fate{CutReply: isCheck && checks.Add(1) == 1}
	}})
	if _, err := j.Undo(ctx, clustertest.Dial(t, p.Addr), entry.ID, false); !errors.Is(err, ops.ErrNoAuth) || checks.Load() != 2 {
		t.Errorf("got %v after %d checks, want ErrNoAuth after 2", err, checks.Load())
	}
	if got := export(t, c); got != before {
		t.Error(firstDifference(got, before))
	}
}
