package tree_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

// TestPendingReconfigCompletesAfterLoadingSnapshot checks that a pending reconfig finishes in the same way in the
// original tree and in one loaded from a snapshot.
func TestPendingReconfigCompletesAfterLoadingSnapshot(t *testing.T) {
	first := []tree.Member{{ID: 1, Addr: "h:1", Election: "h:2", Client: "h:3"}, {ID: 2, Addr: "i:1", Client: "i:3"}}
	a := tree.New()
	a.SetMembers(first)
	assert.Equal(t, "server.1=h:1:2:participant;h:3\nserver.2=i:1:3:participant;i:3\nversion=0", string(a.Node(tree.ConfigPath).Data()),
		"initial configuration")

	var res tree.Result
	rec := wire.SessionRecord{ID: 7, Timeout: 1000}
	a.Apply(&tree.Txn{Term: 2, Session: 7, Conn: 70, Op: wire.OpCreateSession, Body: rec.Append(nil)}, &res)
	who := wire.Identities{{Scheme: "super"}}.Append(nil)
	req := wire.ReconfigRequest{Joining: "server.3=[::1]:1:2:observer;4;j:5", Config: -1}
	body := req.Append(tree.ReconfigRules{Enabled: true}.Append(nil))
	a.Apply(&tree.Txn{Term: 2, Time: 99, Session: 7, Conn: 70, Seq: 1, Op: wire.OpReconfig, Who: who, Body: body}, &res)
	require.True(t, res.Pending, "start the reconfig: Pending")
	require.Equal(t, wire.CodeOK, res.Code, "start the reconfig: Code")

	var file bytes.Buffer
	require.NoError(t, a.Snapshot().WriteTo(&file, func() {}))
	b := must.Get(tree.Load(&file))(t)
	want, id := a.Target()

	for _, x := range []*tree.Tree{a, b} {
		got, again := x.Target()
		assert.Equal(t, want, got, "Target")
		assert.Equal(t, id, again, "Target: again")
		assert.Len(t, got, 3, "Target")

		assert.Zero(t, x.MembersAre(3, first, &res), "MembersAre with the old members must not finish the reconfig")
		assert.Empty(t, res.Changes, "MembersAre with the old members must not finish the reconfig: Changes")
		assert.Equal(t, uint64(70), x.MembersAre(3, want, &res), "connection that MembersAre returns for the target members")
		const all = "server.1=h:1:2:participant;h:3\nserver.2=i:1:3:participant;i:3\nserver.3=[::1]:1:2:observer;0.0.0.0:4;j:5\nversion=300000001"
		assert.Equal(t, all, string(res.Data), "result of the reconfig")
		assert.Equal(t, int64(99), res.Stat.Mtime, "result of the reconfig: Mtime")
		assert.Equal(t, int32(-1), res.Stat.Version, "result of the reconfig: Version")
		assert.Equal(t, int64(0x300000001), res.Zxid, "result of the reconfig: Zxid")
	}
}

// TestAbortedReconfigSendsErrorToClientOnlyOnce checks that an aborted reconfig reports NewConfigNoQuorum to its client
// only once, and does not block the next reconfig.
func TestAbortedReconfigSendsErrorToClientOnlyOnce(t *testing.T) {
	x := tree.New()
	x.SetMembers([]tree.Member{{ID: 1, Addr: "h:1", Client: "h:3"}, {ID: 2, Addr: "i:1", Client: "i:3"}})
	var res tree.Result
	rec := wire.SessionRecord{ID: 7, Timeout: 1000}
	x.Apply(&tree.Txn{Term: 2, Session: 7, Conn: 70, Op: wire.OpCreateSession, Body: rec.Append(nil)}, &res)

	who := wire.Identities{{Scheme: "super"}}.Append(nil)
	req := wire.ReconfigRequest{Joining: "server.3=j:1:2;3", Config: -1}
	body := req.Append(tree.ReconfigRules{Enabled: true}.Append(nil))
	reconfig := func(seq uint32) wire.Code {
		x.Apply(&tree.Txn{Term: 2, Session: 7, Conn: 70, Seq: seq, Op: wire.OpReconfig, Who: who, Body: body}, &res)
		return res.Code
	}

	require.Equal(t, wire.CodeOK, reconfig(1), "first reconfig")
	assert.Equal(t, wire.CodeReconfigInProgress, reconfig(2), "second reconfig while the first is pending")

	_, id := x.Target()
	for _, want := range []wire.Code{wire.CodeNewConfigNoQuorum, wire.CodeBadVersion} {
		x.Apply(&tree.Txn{Term: 2, Op: wire.OpReconfig, Body: wire.AppendInt64(nil, id)}, &res)
		assert.Equal(t, want, res.Code, "abort the reconfig")
		assert.Equal(t, want == wire.CodeNewConfigNoQuorum, res.Asker == 70, "whether %v is sent to the client", want)
	}

	assert.Equal(t, wire.CodeOK, reconfig(3), "reconfig after the abort")
}
