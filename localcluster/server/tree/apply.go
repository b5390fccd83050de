package tree

import (
	"encoding/binary"

	"github.com/zooctl/zooctl/ops/wire"
)

// Txn is one transaction: a client's write, or a change of a session.
type Txn struct {
	Term    uint64 // of the leader that proposed it; the upper half of its zxid
	Time    int64  // clock of that leader, in milliseconds since 1970
	Session int64
	Conn    uint64 // nonce of the client's connection; 0 for proposals of the leader
	Seq     uint32 // number of this write on that connection, from 1
	Op      wire.Op
	Rules   Rules
	Who     []byte // identities of the connection ([wire.Identities]); decoded only if an ACL needs them
	Body    []byte // the client's request; like Who only valid during Apply
}

// Result is the effect of a transaction. Its slices are valid until the next Apply with the same Result.
type Result struct {
	Code    wire.Code
	Zxid    int64  // of the transaction; if it has none, the last one
	Path    string // create, create2, sync
	Stat    wire.Stat
	Multi   []wire.MultiResult
	Changes []Change
	Over    string // description of an exceeded quota, or ""
	Refuser string // the path with the hard quota that has refused the write, or ""
	Data    []byte // reconfig
	Pending bool   // a reconfig has started; the client gets its reply at the end
	Asker   uint64 // the connection whose reconfig this transaction has ended, or 0
	Moved   uint64 // the connection that this transaction has deprived of its session, or 0
	Closed  int64  // the session that this transaction has closed, or 0
}

// Change is one change of a znode: EventNodeCreated, EventNodeDeleted or
// EventNodeDataChanged.
type Change struct {
	Type   wire.EventType
	Path   string
	ACL    *Guard // of the znode
	Parent *Guard // of the parent
}

// Apply applies a transaction and stores its effect, or its error, in res.
//
// A write is refused unless it comes from the connection that owns its session, and has the next sequence number
// of that connection. So all servers detect a lost proposal, or a late copy of one, in the same way.
//
// "Every write that reaches the log takes a zxid, failed ones too, and so do createSession/closeSession". A sync
// takes none, nor does a session that moves, nor a write that is refused because of its session.
func (t *Tree) Apply(txn *Txn, res *Result) {
	*res = Result{Zxid: t.zxid, Multi: res.Multi[:0], Changes: res.Changes[:0]}
	if t.zxid == 0 {
		t.dateMembers(txn.Time)
	}
	switch {
	case txn.Op == wire.OpCreateSession:
		t.createSession(txn, res)
		return
	case txn.Op == wire.OpAttach:
		t.attach(txn, res)
		return
	case txn.Op == wire.OpCloseSession && txn.Conn == 0:
		t.expire(txn, res)
		return
	case txn.Op == wire.OpDeleteContainer && txn.Conn == 0:
		t.collect(txn, res)
		return
	case txn.Op == wire.OpReconfig && txn.Conn == 0:
		t.giveUp(txn, res)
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
		if res.Path = d.String(); d.Err() != nil {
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

// nextZxid returns the next zxid. The counter restarts with each term, but a zxid is never lower than an older one:
// after a restore, the snapshot may be ahead of the term.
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
		if t.multi {
			break // not allowed in a multi
		}
		return t.setACL(txn, d, out)
	case wire.OpCheck:
		return t.checkVersion(txn, d)
	}
	return wire.CodeUnimplemented
}

// applyMulti applies all operations of a list, or none. If one fails, the results are "0 for ops before, the code
// at the failing op, -2 after", and the header of the reply has no error.
func (t *Tree) applyMulti(txn *Txn, d *wire.Decoder, res *Result) {
	t.multi = true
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
			if failed = t.applyOne(txn, op, d, res, &out); failed == wire.CodeOK {
				at++
			}
		} else if !skip(op, d) {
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

// skip decodes an operation that is not applied.
func skip(op wire.Op, d *wire.Decoder) bool {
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
	for i := len(t.undo) - 1; i >= 0; i-- {
		t.undo[i]()
	}
	t.undo, t.dropped = t.undo[:0], t.dropped[:0]
	res.Changes = res.Changes[:0]
}

// endMulti drops what rollBack needs.
func (t *Tree) endMulti() {
	for _, acl := range t.dropped {
		t.acls.release(acl)
	}
	clear(t.undo)
	clear(t.quotaUpdates)
	t.multi = false
	t.undo = t.undo[:0]
	t.quotaUpdates = t.quotaUpdates[:0]
	t.dropped = t.dropped[:0]
}

// createSession opens a session with the id and password that its first server has chosen. A second proposal of it
// has no effect.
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
	if t.sessions[r.ID] != nil || r.ID != txn.Session { // two servers with one id
		res.Code = wire.CodeDataInconsistency
		return
	}
	t.sessions[r.ID] = &session{Session: Session{ID: r.ID, Timeout: r.Timeout, Password: r.Password, Conn: txn.Conn}}
}

// attach moves a session to another connection if the password is right. A second proposal of it has no effect. A
// session from a snapshot without passwords cannot be resumed.
func (t *Tree) attach(txn *Txn, res *Result) {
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

// expire closes a session, unless its client has resumed it on another connection since the leader proposed this.
func (t *Tree) expire(txn *Txn, res *Result) {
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
