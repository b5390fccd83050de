package journal_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

// Undoing a move deletes the destination and recreates the source, so Undo first checks for permission to create the
// source. If Undo treated a lost reply as permission, it could delete the only copy of the data.
func TestUndoRetriesPermissionCheckAfterLostReply(t *testing.T) {
	c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
	must.Get(c.Create(ctx, "/t/closed/x", []byte("v"), ops.CreateOptions{Parents: true}))(t)
	must.Get(c.SetACL(ctx, "/t/closed", []wire.ACL{{Perms: wire.PermAll &^ wire.PermCreate, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
	must.Get(c.Create(ctx, "/t/closed/x/child", nil, ops.CreateOptions{}))(t) // with a child, x is a subtree, which Undo would restore only after deleting /t/moved

	var d journal.Draft
	require.NoError(t, d.AddRemoval(ctx, c, "/t/closed/x"))
	d.Add(journal.Change{Path: "/t/moved", New: &journal.State{Data: []byte("v"), ACL: wire.WorldACL()}})
	entry := must.Get(j.Save(journal.Entry{}, &d))(t)

	must.Get(c.Create(ctx, "/t/moved", []byte("v"), ops.CreateOptions{}))(t)
	must.Get(c.Remove(ctx, "/t/closed/x", ops.RemoveOptions{Recursive: true}))(t)
	before := export(t, c)

	var checks atomic.Int32
	p := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		isCheck := len(r.Ops) == 2 && r.Ops[0].Create.Path == "/t/closed/x" && r.Ops[1].Create.Path == "/t/closed/x"
		return faultproxy.Fate{CutReply: isCheck && checks.Add(1) == 1}
	}})

	_, err := j.Undo(ctx, testzk.Dial(t, p.Addr), entry.ID, journal.UndoOptions{})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "Undo")
	assert.Equal(t, int32(2), checks.Load(), "number of permission checks sent by Undo")
	assert.Equal(t, before, export(t, c), "tree after the rejected Undo")
}
