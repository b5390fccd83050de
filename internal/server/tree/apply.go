package tree

import (
	"encoding/binary"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// Txn is one transaction in the replicated log: a client's write, the creation or move of a session, or a
// server's own action, such as expiring a session.
type Txn struct {
	Term    uint64 // Raft term of the proposal; the upper 32 bits of the zxid
	Time    int64  // the leader's clock, in Unix milliseconds
	Session int64
	Conn    uint64 // unique ID (nonce) of the client's connection; 0 for server-initiated transactions
	Seq     uint32 // sequence number of this write on the connection, starting at 1
	Op      wire.Op
	Rules   Rules
	Who     []byte // identities of the connection ([wire.Identities]); decoded only if an ACL needs them
	Body    []byte // the encoded request; like Who, valid only during Apply
}

// Result is the effect of a transaction. Its slices are valid until the next Apply with the same Result.
type Result struct {
	Code    wire.Code
	Zxid    int64  // the transaction's zxid, or the last zxid if it was not assigned one
	Path    string // set by create, create2 and sync
	Stat    wire.Stat
	Multi   []wire.MultiResult
	Changes []Change
	Over    string // description of an exceeded quota, or ""
	Refuser string // the path whose hard quota rejected the write, or ""
	Data    []byte // the new configuration, set by reconfig
	Pending bool   // a reconfig has started, and its reply is deferred until it finishes
	Asker   uint64 // the connection that requested the reconfig that just finished, or 0
	Moved   uint64 // the connection that lost its session to a new connection, or 0
	Closed  int64  // the session that this transaction has closed, or 0
}

// Change is one change of a znode: EventNodeCreated, EventNodeDeleted or
// EventNodeDataChanged.
type Change struct {
	Type   wire.EventType
	Path   string
	ACL    *DecodedACL // the znode's ACL
	Parent *DecodedACL // the parent's ACL, for a creation or deletion
}

// Apply applies a transaction and stores its effect, or its error, in res.
//
// A write is rejected unless it comes from the connection that owns its session and carries that connection's
// next sequence number. All servers thereby detect a lost or duplicated proposal in the same way.
//
// As in Apache ZooKeeper, every write that reaches the log consumes a zxid even if it fails, and so does
// creating or closing a session. No zxid is consumed by a sync, a session move, or a write rejected because
// of its session.
func (t *Tree) Apply(txn *Txn, res *Result) {
	*res = Result{Zxid: t.zxid, Multi: res.Multi[:0], Changes: res.Changes[:0]}
	if t.zxid == 0 {
		t.initConfigMtime(txn.Time)
	}

	switch {
	case txn.Op == wire.OpCreateSession:
		t.createSession(txn, res)
		return
	case txn.Op == wire.OpAttach:
		t.attachSession(txn, res)
		return
	case txn.Op == wire.OpCloseSession && txn.Conn == 0:
		t.expireSession(txn, res)
		return
	case txn.Op == wire.OpDeleteContainer && txn.Conn == 0:
		t.deleteCollectable(txn, res)
		return
	case txn.Op == wire.OpReconfig && txn.Conn == 0:
		t.abortReconfig(txn, res)
		return
	}

	s := t.sessions[txn.Session]
	switch {
	case s == nil:
		res.Code = wire.CodeSessionExpired
		return
	case s.Conn != txn.Conn || s.seq+1 != txn.Seq:
		res.Code = wire.CodeSessionMoved
		return
	}
	s.seq++

	d := wire.NewDecoder(txn.Body)
	if txn.Op == wire.OpSync {
		res.Path = d.String()
		if d.Err() != nil {
			res.Code = wire.CodeMarshallingError
		}
		return
	}

	res.Zxid = t.nextZxid(txn.Term)
	switch txn.Op {
	case wire.OpCloseSession:
		t.closeSession(txn, res)
	case wire.OpMulti:
		t.applyMulti(txn, &d, res)
	case wire.OpReconfig:
		res.Code = t.reconfig(txn, &d, res)
	default:
		var out wire.MultiResult
		res.Code = t.applyOne(txn, txn.Op, &d, res, &out)
		res.Path, res.Stat = out.Path, out.Stat
	}
}

// nextZxid assigns the next zxid. The counter restarts with each term, but zxids never decrease, even if a
// restored snapshot came from a higher term.
func (t *Tree) nextZxid(term uint64) int64 {
	if uint64(t.zxid)>>32 < term&0xffffffff {
		t.zxid = int64(term<<32 | 1)
	} else {
		t.zxid++
	}
	return t.zxid
}

// applyOne applies one operation, alone or in a multi. If it returns an error code, it has changed nothing.
func (t *Tree) applyOne(txn *Txn, op wire.Op, d *wire.Decoder, res *Result, out *wire.MultiResult) wire.Code {
	switch op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		return t.create(txn, op, d, res, out)
	case wire.OpDelete:
		return t.delete(txn, d, res)
	case wire.OpSetData:
		return t.setData(txn, d, res, out)
	case wire.OpSetACL:
		if t.inMulti {
			break // not allowed in a multi
		}
		return t.setACL(txn, d, out)
	case wire.OpCheck:
		return t.checkVersion(txn, d)
	}
	return wire.CodeUnimplemented
}

// applyMulti applies a list of operations atomically. If one fails, its result holds the error code, earlier
// results hold CodeOK, and later results hold CodeRuntimeInconsistency. The reply header reports no error.
func (t *Tree) applyMulti(txn *Txn, d *wire.Decoder, res *Result) {
	t.inMulti = true
	defer t.endMulti()

	failed := wire.CodeOK
	at := 0
	for {
		op := wire.Op(d.Int32())
		done := d.Bool()
		d.Int32() // the error code, which a request does not use
		if d.Err() != nil {
			t.rollBack(res)
			res.Code, res.Multi = wire.CodeMarshallingError, res.Multi[:0]
			return
		}
		if done {
			break
		}

		out := wire.MultiResult{Op: op}
		if failed == wire.CodeOK {
			failed = t.applyOne(txn, op, d, res, &out)
			if failed == wire.CodeOK {
				at++
			}
		} else if !skipOp(op, d) {
			failed = wire.CodeMarshallingError
		}
		if failed == wire.CodeMarshallingError || failed == wire.CodeUnimplemented {
			// The rest cannot be decoded, so there is no list of results.
			t.rollBack(res)
			res.Code, res.Multi = wire.CodeMarshallingError, res.Multi[:0]
			return
		}
		res.Multi = append(res.Multi, out)
	}

	if failed == wire.CodeOK {
		for _, f := range t.quotaUpdates {
			f()
		}
		return
	}

	t.rollBack(res)
	for i := range res.Multi {
		code := wire.CodeOK
		switch {
		case i == at:
			code = failed
		case i > at:
			code = wire.CodeRuntimeInconsistency
		}
		res.Multi[i] = wire.MultiResult{Op: wire.OpError, Err: code}
	}
}

// skipOp consumes an operation without applying it, and reports whether it is well formed.
func skipOp(op wire.Op, d *wire.Decoder) bool {
	switch op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer:
		var r wire.CreateRequest
		r.Decode(d)
		if _, ok := multiCreateKind(op, r.Flags); !ok {
			return false
		}
	case wire.OpCreateTTL:
		var r wire.CreateTTLRequest
		r.Decode(d)
	case wire.OpDelete, wire.OpCheck:
		var r wire.DeleteRequest
		r.Decode(d)
	case wire.OpSetData:
		var r wire.SetDataRequest
		r.Decode(d)
	default:
		return false
	}
	return d.Err() == nil
}

// rollBack undoes the operations of a multi, the last one first.
func (t *Tree) rollBack(res *Result) {
	for _, undo := range slices.Backward(t.undo) {
		undo()
	}
	t.undo, t.aclsToRelease = t.undo[:0], t.aclsToRelease[:0]
	res.Changes = res.Changes[:0]
}

// endMulti discards the undo state of a multi and releases the ACLs of the znodes that it deleted.
func (t *Tree) endMulti() {
	for _, acl := range t.aclsToRelease {
		t.acls.release(acl)
	}
	clear(t.undo)
	clear(t.quotaUpdates)
	t.inMulti = false
	t.undo = t.undo[:0]
	t.quotaUpdates = t.quotaUpdates[:0]
	t.aclsToRelease = t.aclsToRelease[:0]
}

// createSession opens a session with the ID and password chosen by the proposing server. It is idempotent.
func (t *Tree) createSession(txn *Txn, res *Result) {
	if s := t.sessions[txn.Session]; s != nil && s.Conn == txn.Conn {
		return
	}

	res.Zxid = t.nextZxid(txn.Term)
	var r wire.SessionRecord
	d := wire.NewDecoder(txn.Body)
	r.Decode(&d)
	if d.Err() != nil {
		res.Code = wire.CodeMarshallingError
		return
	}
	if t.sessions[r.ID] != nil || r.ID != txn.Session { // a collision means that two servers share a server ID
		res.Code = wire.CodeDataInconsistency
		return
	}

	t.sessions[r.ID] = &session{ID: r.ID, Timeout: r.Timeout, Password: r.Password, Conn: txn.Conn}
}

// attachSession moves a session to another connection if the password matches. It is idempotent. A session restored
// from a snapshot without passwords cannot be resumed.
func (t *Tree) attachSession(txn *Txn, res *Result) {
	s := t.sessions[txn.Session]
	if s == nil || s.Password == [wire.PasswordLen]byte{} || string(s.Password[:]) != string(txn.Body) {
		res.Code = wire.CodeSessionExpired
		return
	}
	if s.Conn == txn.Conn {
		return
	}
	res.Moved = s.Conn
	s.Conn, s.seq = txn.Conn, 0
}

// expireSession closes a session that has timed out. txn.Body identifies the connection that owned the
// session when the expiry was proposed. If the client has reconnected since then, the session is kept.
func (t *Tree) expireSession(txn *Txn, res *Result) {
	s := t.sessions[txn.Session]
	switch {
	case len(txn.Body) != 8:
		res.Code = wire.CodeMarshallingError
	case s == nil:
		res.Code = wire.CodeSessionExpired
	case s.Conn != binary.BigEndian.Uint64(txn.Body):
		res.Code = wire.CodeSessionMoved
	default:
		res.Zxid = t.nextZxid(txn.Term)
		t.closeSession(txn, res)
	}
}
