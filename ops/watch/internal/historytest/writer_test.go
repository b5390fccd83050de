package historytest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
)

// writer applies the model's changes to a server, and owns the ephemeral znodes. It is a raw client without
// goroutines, because a goroutine that waits for a real socket would keep simulated time from passing.
type writer struct {
	*wiretest.Client

	t        *testing.T
	top      string // the znode that contains the model's root
	skipACLs bool
}

func newWriter(t *testing.T, server, top string, skipACLs bool) *writer {
	client := wiretest.Connect(t, server, int32(testwait.SessionTimeout.Milliseconds()))
	return &writer{Client: client, t: t, top: top, skipACLs: skipACLs}
}

// close ends the session. ClickHouse Keeper may hang up instead of replying.
func (w *writer) close() {
	w.Send(wire.OpCloseSession, nil)
	_, _ = w.TryRecv()
	_ = w.Conn.Close()
}

func (w *writer) createTop() { w.Must(wire.OpCreate, wiretest.Create(w.top, "", 0)) }

// write applies changes in one transaction.
func (w *writer) write(changes []change) {
	if len(changes) == 0 {
		return
	}

	var txn wire.MultiRequest
	for _, c := range changes {
		txn.Ops = append(txn.Ops, w.operation(c))
	}

	var response wire.MultiResponse
	d := wire.NewDecoder(w.Must(wire.OpMulti, &txn).Body)
	response.Decode(&d)
	require.NoError(w.t, d.Err(), "decoding the reply to a transaction")
	for i, result := range response.Results {
		require.Equal(w.t, wire.CodeOK, result.Err, "result of %s %s", changes[i].kind, changes[i].path)
	}
}

func (w *writer) operation(c change) wire.MultiOp {
	path := w.top + c.path
	switch c.kind {
	case "set":
		return wire.MultiOp{Op: wire.OpSetData, Path: path, Data: c.node.data, Version: ops.Any}
	case "delete":
		return wire.MultiOp{Op: wire.OpDelete, Path: path, Version: ops.Any}
	}

	create := wire.CreateRequest{Path: path, Data: c.node.data, ACL: w.acl(c.node.hidden)}
	if c.node.ephemeral {
		create.Flags = wire.FlagEphemeral
	}
	return wire.MultiOp{Op: wire.OpCreate, Create: create}
}

func (w *writer) setHidden(path string, hidden bool) {
	w.Must(wire.OpSetACL, &wire.SetACLRequest{Path: w.top + path, ACL: w.acl(hidden), Version: ops.Any})
}

func (w *writer) acl(hidden bool) []wire.ACL {
	if hidden && !w.skipACLs {
		return []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}
	}
	return wire.WorldACL()
}

// awaitDeletion waits until the server has deleted an ephemeral znode of a closed session.
func (w *writer) awaitDeletion(path string) {
	testwait.Until(w.t, path+" is deleted", func() bool {
		w.zxid() // waits for earlier transactions, whereas the pauses of Until take no real time
		return w.Call(wire.OpExists, wiretest.Read(w.top+path)).Err == wire.CodeNoNode
	})
}

// zxid returns the server's latest zxid.
func (w *writer) zxid() int64 { return w.Must(wire.OpSync, &wire.PathRequest{Path: "/"}).Zxid }

// advanceTo writes until the server has reached zxid.
func (w *writer) advanceTo(zxid int64) {
	for w.zxid() < zxid {
		const pipelined = 100
		for range pipelined {
			w.Send(wire.OpSetData, &wire.SetDataRequest{Path: w.top, Version: ops.Any})
		}
		for range pipelined {
			require.Equal(w.t, wire.CodeOK, w.Recv().Err, "result of set %s", w.top)
		}
	}
}
