package tree

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/wire"
)

const (
	snapshotMagic   = "zooctl tree" // not advice: this text identifies the file format and is never shown
	snapshotVersion = 3
	// maxRecord is the size limit for one snapshot record, in bytes. A znode's path and data must fit into
	// one record.
	maxRecord = 64 << 20
	// WriteTo calls yield after every chunkSize znodes or chunkBytes bytes.
	chunkSize  = 512
	chunkBytes = 128 << 10
)

// Snapshot record types. Each record is a length-prefixed frame. Except for recConfig, the types appear in a
// snapshot in the order listed.
const (
	recHead byte = iota + 1
	recSession
	recACL
	recNode
	recEnd
	recConfig // written directly after recHead
)

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) } // hash/crc32 caches the table

// Snapshot is a copy-on-write view of the tree at one point in time. Until it is written or closed, it
// retains the old state of every znode that changes, so do not keep it open for long.
type Snapshot struct {
	t          *Tree
	generation uint64
	zxid       int64
	sessions   []Session
	acls       []indexedACL
	config     []byte // members, encoded
	saved      []savedNode
	done       atomic.Bool
}

// indexedACL is an encoded ACL and the table index by which znodes refer to it.
type indexedACL struct {
	id      int32
	encoded string
}

// savedNode is the state of a znode at the time of a snapshot.
type savedNode struct {
	path string
	data []byte
	acl  int32
	nodeMeta
}

// Snapshot captures the current tree. Its cost depends on the number of sessions and distinct ACLs, not on
// the number of znodes.
func (t *Tree) Snapshot() *Snapshot {
	t.snapshotGeneration++
	s := &Snapshot{t: t, generation: t.snapshotGeneration, zxid: t.zxid, sessions: make([]Session, 0, len(t.sessions)), config: t.appendConfig(nil)}

	for _, sess := range t.sessions {
		s.sessions = append(s.sessions, sess.Session)
	}
	for id, a := range t.acls.entries {
		if a != nil {
			s.acls = append(s.acls, indexedACL{int32(id), a.encoded})
		}
	}

	t.openSnapshots = append(slices.DeleteFunc(t.openSnapshots, func(s *Snapshot) bool { return s.done.Load() }), s)
	return s
}

// OmitPasswords removes the session passwords, which makes the snapshot safe to give to a client that may
// read all znodes.
func (s *Snapshot) OmitPasswords() {
	for i := range s.sessions {
		s.sessions[i].Password = [wire.PasswordLen]byte{}
	}
}

// Close releases the snapshot. Any goroutine may call it at any time.
func (s *Snapshot) Close() { s.done.Store(true) }

// saveForSnapshots implements copy-on-write and must be called before n is modified. It copies n's state into each open
// snapshot taken since n last changed.
func (t *Tree) saveForSnapshots(n *Node) {
	if n.generation == t.snapshotGeneration {
		return
	}
	for _, s := range t.openSnapshots {
		if n.generation < s.generation && !s.done.Load() {
			s.saved = append(s.saved, savedNode{n.path, n.data, n.acl, n.nodeMeta})
		}
	}
	n.generation = t.snapshotGeneration
}

// WriteTo writes the snapshot to w and closes the snapshot. The caller must hold a lock that prevents changes
// to the tree. WriteTo calls yield every few hundred znodes, and yield may release that lock briefly. A znode
// that changes after it was written appears twice, both times with its state at the time of the snapshot.
func (s *Snapshot) WriteTo(w io.Writer, yield func()) error {
	defer s.Close()

	out := &recordWriter{w: w}
	out.begin(recHead)
	out.b = wire.AppendInt32(wire.AppendString(out.b, snapshotMagic), snapshotVersion)
	out.b = wire.AppendInt64(out.b, s.zxid)
	out.end()

	out.begin(recConfig)
	out.b = append(out.b, s.config...)
	out.end()

	for _, sess := range s.sessions {
		rec := wire.SessionRecord{ID: sess.ID, Timeout: sess.Timeout, Password: sess.Password}
		out.begin(recSession)
		out.b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(rec.Append(out.b), sess.Conn), sess.seq)
		out.end()
	}

	for _, a := range s.acls {
		out.begin(recACL)
		out.b = append(wire.AppendInt32(out.b, a.id), a.encoded...)
		out.end()
	}

	s.writeSubtree(out, s.t.root, yield)
	for i := 0; i < len(s.saved); i++ { //nolint:intrange // s.saved can grow during yield
		out.writeNode(s.saved[i])
		out.yieldPeriodically(yield)
	}

	out.begin(recEnd)
	out.b = binary.BigEndian.AppendUint32(out.b, out.crc)
	out.end()
	return out.err
}

// writeSubtree writes the znodes at and below n that are unchanged since the snapshot was taken. The tree may
// change during yield. The old state of changed and deleted znodes is kept in s.saved, which WriteTo writes
// afterwards.
func (s *Snapshot) writeSubtree(out *recordWriter, n *Node, yield func()) {
	if n.generation < s.generation {
		out.writeNode(savedNode{n.path, n.data, n.acl, n.nodeMeta})
		out.yieldPeriodically(yield)
	}
	for name := range n.Children() { // loading the children in this order preserves their listing order
		if child := n.children[name]; child != nil {
			s.writeSubtree(out, child, yield)
		}
	}
}

// recordWriter writes records and their checksum. After an error it writes nothing more.
type recordWriter struct {
	w   io.Writer
	b   []byte
	crc uint32
	err error

	nodes, bytes int // written since the last yield
}

// yieldPeriodically calls yield after each chunk, so that the caller can release the tree lock. Holding the
// lock for longer would block the Raft loop, which applies writes and also sends the leader's heartbeats.
func (w *recordWriter) yieldPeriodically(yield func()) {
	if w.nodes >= chunkSize || w.bytes >= chunkBytes {
		w.nodes, w.bytes = 0, 0
		yield()
	}
}

func (w *recordWriter) begin(kind byte) { w.b = append(w.b[:0], 0, 0, 0, 0, kind) }

func (w *recordWriter) end() {
	wire.PutLength(w.b, 0)
	w.crc = crc32.Update(w.crc, castagnoli(), w.b)
	if w.err == nil {
		_, w.err = w.w.Write(w.b)
	}
}

func (w *recordWriter) writeNode(s savedNode) {
	w.begin(recNode)
	w.b = wire.AppendInt32(wire.AppendBytes(wire.AppendString(w.b, s.path), s.data), s.acl)
	for _, v := range [...]int64{s.czxid, s.mzxid, s.pzxid, s.ctime, s.mtime, s.owner} {
		w.b = wire.AppendInt64(w.b, v)
	}
	for _, v := range [...]int32{s.version, s.aversion, s.childrenCreated} {
		w.b = wire.AppendInt32(w.b, v)
	}
	w.end()
	w.nodes++
	w.bytes += len(w.b)
}
