package server

import (
	"encoding/binary"
	"io"
	"runtime"
	"time"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

// maxDirectFlushes limits how many client sockets the Raft loop writes to after applying a log entry. If more
// connections have output, they all send it in the background, so that a change with thousands of watchers
// does not delay Raft heartbeats.
const maxDirectFlushes = 64

// txnHeaderSize is the size of the fixed header of an encoded [tree.Txn]: session ID, connection nonce,
// sequence number, operation, [tree.Rules], and length of the client's identities. The identities and the
// request body follow the header.
const txnHeaderSize = 8 + 8 + 4 + 4 + 1 + 2

// maxIdentitiesSize limits the encoded identities of one connection, in bytes.
const maxIdentitiesSize = 1<<16 - 1

func encodeTxn(t *tree.Txn) []byte {
	return appendTxn(make([]byte, 0, txnHeaderSize+len(t.Who)+len(t.Body)), t)
}

func appendTxn(b []byte, t *tree.Txn) []byte {
	b = wire.AppendInt64(b, t.Session)
	b = binary.BigEndian.AppendUint64(b, t.Conn)
	b = binary.BigEndian.AppendUint32(b, t.Seq)
	b = append(wire.AppendInt32(b, int32(t.Op)), byte(t.Rules))
	b = binary.BigEndian.AppendUint16(b, uint16(len(t.Who)))
	return append(append(b, t.Who...), t.Body...)
}

func decodeTxn(b []byte, t *tree.Txn) bool {
	if len(b) < txnHeaderSize {
		return false
	}

	t.Session = int64(binary.BigEndian.Uint64(b))
	t.Conn = binary.BigEndian.Uint64(b[8:])
	t.Seq = binary.BigEndian.Uint32(b[16:])
	t.Op = wire.Op(binary.BigEndian.Uint32(b[20:]))
	t.Rules = tree.Rules(b[24])
	length := int(binary.BigEndian.Uint16(b[25:])) // length of the identities

	b = b[txnHeaderSize:]
	if len(b) < length {
		return false
	}
	t.Who, t.Body = b[:length:length], b[length:]
	return true
}

// propose asks the leader to append a transaction to the replicated log. The leader assigns the timestamp.
func (s *Server) propose(t *tree.Txn) error { return s.node.Propose(encodeTxn(t)) }

// stateMachine adapts Server to [consensus.Machine].
type stateMachine Server

// Apply applies one entry and answers the writes in it that came from clients of this server.
func (m *stateMachine) Apply(e consensus.Entry) {
	s := (*Server)(m)
	txn := tree.Txn{Term: e.Term, Time: e.Time}
	now := time.Now()
	st := s.status.Load()
	isLeader, restored := st.Leader == st.ID, false

	s.mu.Lock()
	for _, p := range e.Payloads {
		if !decodeTxn(p, &txn) {
			continue // malformed; servers never propose such a payload
		}

		if txn.Op == wire.OpRestore {
			restored = s.applyRestore(&txn, now) || restored
			continue
		}

		s.tree.Apply(&txn, &s.result)
		if isLeader {
			s.stats.proposalSizes.add(len(p))
			s.stats.commits.Add(1)
			s.countQuotaRejection(s.result.Refuser)
		} else {
			s.stats.learnerCommits.Add(1)
		}
		s.publishResult(&txn, &s.result, now)
	}
	s.mu.Unlock()

	s.flushDirtyConns()

	if len(e.Payloads) == 0 {
		s.closeLostReconfigs(e.Term)
		s.failLostRestores(e.Term)
	}
	if restored {
		s.closeAllConns()
	}
}

// flushDirtyConns sends the replies and watch events produced by the log entry that was just applied.
func (s *Server) flushDirtyConns() {
	direct := len(s.dirtyConns) <= maxDirectFlushes
	for i, c := range s.dirtyConns {
		c.dirty = false
		c.out.flush(direct)
		s.dirtyConns[i] = nil
	}
	s.dirtyConns = s.dirtyConns[:0]
}

// publishResult sends the result of a transaction to the connections of this server: events first, then the reply.
func (s *Server) publishResult(txn *tree.Txn, res *tree.Result, now time.Time) {
	for _, ch := range res.Changes {
		s.watches.Fire(ch.Type, ch.Path, func(c *conn, typ wire.EventType, path string) {
			acl := ch.ACL
			if typ == wire.EventNodeChildrenChanged {
				acl = ch.Parent
			}
			// As in Apache ZooKeeper since 3.8.4 and 3.9.2, a watch event requires read permission on the
			// znode.
			if s.cfg.SkipACL || acl.Permits(wire.PermRead, *c.encodedIDs.Load()) {
				c.queueEvent(typ, path, res.Zxid)
				s.markDirty(c)
			}
		})
	}

	if res.Over != "" {
		s.warnQuota(res.Over, now)
	}
	if res.Moved != 0 {
		if c := s.connByNonce(res.Moved); c != nil {
			c.closeNow()
		}
	}

	s.updateSessionClock(txn, res, now)
	s.answerReconfig(txn, res, now)
	if c := s.connByNonce(txn.Conn); c != nil {
		c.completeWrite(txn, res, now)
		s.markDirty(c)
	}
	if res.Closed != 0 && txn.Conn == 0 { // the session expired, so disconnect its client
		if c := s.connByNonce(binary.BigEndian.Uint64(txn.Body)); c != nil {
			c.closeNow()
		}
	}
}

// markDirty marks c as a connection that has replies or events to send after this entry.
func (s *Server) markDirty(c *conn) {
	if !c.dirty {
		c.dirty = true
		s.dirtyConns = append(s.dirtyConns, c)
	}
}

// completeWrite replies to the connection's oldest pending write and to the reads queued directly behind it. The
// caller holds the tree lock.
func (c *conn) completeWrite(txn *tree.Txn, res *tree.Result, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}

	if txn.Op == wire.OpCreateSession || txn.Op == wire.OpAttach {
		c.answerConnect(txn, res, now)
		return
	}

	if len(c.queue) == 0 {
		return
	}
	if res.Pending {
		c.queue[0].reconfigApplied = true
		return
	}

	r := c.dequeueLocked()
	if res.Code == wire.CodeSessionMoved || (res.Code == wire.CodeSessionExpired && txn.Op != wire.OpCloseSession) {
		// The session no longer belongs to this connection, so this error is its last reply.
		c.reply(wire.ReplyHeader{Xid: r.xid, Zxid: res.Zxid, Err: res.Code}, nil)
		c.out.closeGracefully()
		return
	}

	c.replyToWrite(r, res)
	c.recordQueued(&r, now)
	if r.op == wire.OpCloseSession {
		c.out.closeGracefully()
		return
	}
	c.answerQueuedReads(now)
}

// answerQueuedReads answers the reads at the head of the queue.
func (c *conn) answerQueuedReads(now time.Time) {
	for len(c.queue) > 0 && !isReplicatedOp(c.queue[0].op) {
		if c.out.unsentBytes() > max(maxBacklog, 4*c.s.cfg.MaxFrame) {
			c.markClosed()
			c.out.close()
			return
		}

		r := c.dequeueLocked()
		ok := c.s.handleRead(readRequest{c, wire.RequestHeader{Xid: r.xid, Op: r.op}, r.encodedIDs}, r.body)
		c.recordQueued(&r, now)
		if !ok {
			c.out.closeGracefully()
			return
		}
	}
}

// replyToWrite appends the reply to write request r to the connection's send buffer.
func (c *conn) replyToWrite(r pendingRequest, res *tree.Result) {
	h := wire.ReplyHeader{Xid: r.xid, Zxid: res.Zxid, Err: res.Code}
	if res.Code != wire.CodeOK {
		c.reply(h, nil)
		return
	}

	switch r.op {
	case wire.OpCreate, wire.OpSync:
		body := wire.CreateResponse{Path: res.Path}
		c.reply(h, body.Append)
	case wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		body := wire.CreateResponse{Path: res.Path, Stat: &res.Stat}
		c.reply(h, body.Append)
	case wire.OpSetData, wire.OpSetACL:
		c.reply(h, res.Stat.Append)
	case wire.OpReconfig:
		body := wire.GetDataResponse{Data: res.Data, Stat: res.Stat}
		c.reply(h, body.Append)
	case wire.OpMulti:
		body := wire.MultiResponse{Results: res.Multi}
		c.reply(h, body.Append)
	default:
		c.reply(h, nil)
	}
}

// Snapshot captures the current state of the tree and returns a function that writes it in chunks while
// further entries are applied. The tree lock is released between chunks.
func (m *stateMachine) Snapshot() func(io.Writer) error {
	s := (*Server)(m)
	write, zxid := s.snapshot(true)
	s.stats.snapZxid.Store(zxid)
	return write
}

// snapshot returns a function that writes the current state, and the zxid of that state. It is safe for
// concurrent use. If passwords is false, session passwords are omitted, as required for AdminServer
// downloads.
func (s *Server) snapshot(passwords bool) (write func(io.Writer) error, zxid int64) {
	s.mu.Lock()
	snap := s.tree.Snapshot()
	if !passwords {
		snap.OmitPasswords()
	}
	zxid = s.tree.LastZxid()
	s.mu.Unlock()

	return func(w io.Writer) error {
		p := &chunkWriter{to: w}
		s.mu.RLock()
		defer s.mu.RUnlock()
		err := snap.WriteTo(p, func() {
			s.mu.RUnlock()
			p.send()
			runtime.Gosched()
			s.mu.RLock()
		})
		if err == nil {
			p.send()
			err = p.err
		}
		return err
	}, zxid
}

// chunkWriter buffers snapshot data while the tree lock is held, so that send can write it after the lock has
// been released.
type chunkWriter struct {
	to  io.Writer
	buf []byte
	err error
}

func (w *chunkWriter) Write(b []byte) (int, error) {
	if w.err != nil {
		return 0, w.err
	}
	w.buf = append(w.buf, b...)
	return len(b), nil
}

func (w *chunkWriter) send() {
	if w.err == nil && len(w.buf) > 0 {
		_, w.err = w.to.Write(w.buf)
	}
	w.buf = w.buf[:0]
}

// Restore replaces the tree with a snapshot. No watch events fire for the changes that the snapshot skips
// over, so all connections are closed. Clients catch up when they reconnect and set their watches again.
func (m *stateMachine) Restore(r io.Reader) error {
	s := (*Server)(m)
	t, err := tree.Load(r)
	if err != nil {
		return err
	}

	s.publishConfiguredAddresses(t)
	s.mu.Lock()
	s.tree = t
	s.storeTargetMembers()
	s.mu.Unlock()

	s.failRestoresUnknown()
	s.closeAllConns()
	return nil
}
