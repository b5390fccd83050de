package datadir

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// Special ephemeralOwner values that mark container and TTL znodes.
const (
	containerOwner = math.MinInt64
	ttlOwner       = -1 << 56 // plus the TTL in the lower 40 bits
)

// stat is the Stat that a server stores. Its cversion counts only the children that were created.
type stat struct {
	czxid, mzxid, pzxid, ctime, mtime, owner int64
	version, cversion, aversion              int32
}

func (s *stat) ephemeral() bool {
	return s.owner != 0 && s.owner != containerOwner && s.owner>>40 != ttlOwner>>40
}

// digests holds two variants of the tree digest, a sum of CRCs over all znodes. Servers hash paths in the
// JVM's charset, which is UTF-8 (index 0) or, in a container without a locale, ASCII (index 1).
type digests [2]uint64

type znode struct {
	stat

	contentCRC [len(digests{})]uint32 // CRC of path and value, so the digest can be updated without keeping the value
	data       []byte
	acl        *[]wire.ACL // nil if the ACL is missing from the snapshot's ACL table
}

// tree is a server's znode tree, rebuilt in memory. znodes is keyed by path, and the root's key is "".
type tree struct {
	znodes     map[string]*znode
	ephemerals map[int64]map[string]bool // by session
	acls       map[string]*[]wire.ACL    // interned ACLs, keyed by their wire encoding
	digests    digests
	needsValue func(path []byte) bool // selects the znodes whose values are kept in memory
	scratch    []byte
}

func newTree(needsValue func(path []byte) bool) *tree {
	return &tree{
		znodes:     make(map[string]*znode),
		ephemerals: make(map[int64]map[string]bool),
		acls:       make(map[string]*[]wire.ACL),
		needsValue: needsValue,
	}
}

// createSystemNodes creates the znodes of a new server.
func (t *tree) createSystemNodes() {
	open := t.internACL(wire.AppendACLs(nil, wire.WorldACL()))
	for _, path := range []string{"", "/zookeeper", "/zookeeper/quota"} {
		t.insert([]byte(path), []byte{}, open, stat{})
	}
}

func (t *tree) internACL(encoded []byte) *[]wire.ACL {
	if known := t.acls[string(encoded)]; known != nil {
		return known
	}
	acl := decodeACL(encoded)
	t.acls[string(encoded)] = &acl
	return &acl
}

func (t *tree) insert(path, data []byte, acl *[]wire.ACL, s stat) {
	name := string(path)
	n := &znode{stat: s, acl: acl}
	t.setData(path, n, data)
	t.znodes[name] = n
	t.updateDigests(path, n, 1)

	if !s.ephemeral() {
		return
	}
	if t.ephemerals[s.owner] == nil {
		t.ephemerals[s.owner] = make(map[string]bool)
	}
	t.ephemerals[s.owner][name] = true
}

func (t *tree) setData(path []byte, n *znode, data []byte) {
	if t.needsValue(path) {
		n.data = bytes.Clone(data)
	}
	n.contentCRC[0] = crc32.Update(crc32.ChecksumIEEE(path), crc32.IEEETable, data)
	n.contentCRC[1] = n.contentCRC[0]
	if utf8.RuneCount(path) < len(path) {
		n.contentCRC[1] = crc32.Update(crc32.ChecksumIEEE(toASCII(path)), crc32.IEEETable, data)
	}
}

func toASCII(path []byte) []byte {
	return bytes.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			return '?'
		}
		return r
	}, path)
}

// updateDigests adds a znode to the digests if sign is 1, and removes it if sign is -1.
func (t *tree) updateDigests(path []byte, n *znode, sign int64) {
	if bytes.HasPrefix(path, []byte("/zookeeper/")) {
		return
	}

	b := t.scratch[:0]
	for _, v := range [...]int64{n.czxid, n.mzxid, n.pzxid, n.ctime, n.mtime} {
		b = binary.BigEndian.AppendUint64(b, uint64(v))
	}
	for _, v := range [...]int32{n.version, n.cversion, n.aversion} {
		b = binary.BigEndian.AppendUint32(b, uint32(v))
	}
	t.scratch = binary.BigEndian.AppendUint64(b, uint64(n.owner))

	var crc uint32
	for i, content := range n.contentCRC {
		if i == 0 || content != n.contentCRC[0] {
			crc = crc32.Update(content, crc32.IEEETable, t.scratch)
		}
		t.digests[i] += uint64(sign * int64(crc))
	}
}

// apply replays a transaction, and reports whether the tree was in the state that the transaction expects. A
// mismatch is normal just after a fuzzy snapshot, which may already contain the change.
func (t *tree) apply(x *txn) (consistent bool) {
	consistent = true
	for i := range x.steps {
		consistent = t.applyStep(x, &x.steps[i]) && consistent
	}
	if x.op == wire.OpCloseSession {
		for path := range t.ephemerals[x.session] {
			t.remove([]byte(path), x.zxid)
		}
		delete(t.ephemerals, x.session)
	}
	return consistent
}

func (t *tree) applyStep(x *txn, s *step) (consistent bool) {
	path := bytes.TrimSuffix(s.path, []byte("/"))
	switch s.op {
	case wire.OpCreate, wire.OpCreateContainer, wire.OpCreateTTL:
		return t.create(path, x, s)
	case wire.OpDelete, wire.OpDeleteContainer:
		return t.remove(path, x.zxid)
	}

	n := t.znodes[string(path)]
	if n == nil {
		return s.op == wire.OpReconfig // servers create /zookeeper/config without a transaction
	}
	t.updateDigests(path, n, -1)
	defer t.updateDigests(path, n, 1)

	if s.op == wire.OpSetACL {
		consistent = s.version == n.aversion+1
		n.acl = t.internACL(s.acl)
		n.aversion = s.version
		return consistent
	}

	consistent = s.version == n.version+1 || s.op == wire.OpReconfig
	t.setData(path, n, s.data)
	n.mzxid = x.zxid
	n.mtime = x.millis
	n.version = s.version
	return consistent
}

func (t *tree) create(path []byte, x *txn, s *step) (consistent bool) {
	parentPath := parentOf(path)
	parent := t.znodes[string(parentPath)]
	if parent == nil {
		return false
	}

	consistent = s.version == parent.cversion+1
	if s.version > parent.cversion {
		t.updateDigests(parentPath, parent, -1)
		parent.cversion = s.version
		parent.pzxid = x.zxid
		t.updateDigests(parentPath, parent, 1)
	}

	if n := t.znodes[string(path)]; n != nil {
		n.acl = t.internACL(s.acl) // the snapshot's ACL table may have been written before this ACL existed
		return false
	}

	created := stat{czxid: x.zxid, mzxid: x.zxid, pzxid: x.zxid, ctime: x.millis, mtime: x.millis}
	switch {
	case s.ephemeral:
		created.owner = x.session
	case s.op == wire.OpCreateContainer:
		created.owner = containerOwner
	case s.op == wire.OpCreateTTL:
		created.owner = ttlOwner | s.ttl
	}
	t.insert(path, s.data, t.internACL(s.acl), created)
	return consistent
}

func (t *tree) remove(path []byte, zxid int64) (existed bool) {
	parentPath := parentOf(path)
	if parent := t.znodes[string(parentPath)]; parent != nil && zxid > parent.pzxid {
		t.updateDigests(parentPath, parent, -1)
		parent.pzxid = zxid
		t.updateDigests(parentPath, parent, 1)
	}

	n := t.znodes[string(path)]
	if n == nil {
		return false
	}

	t.updateDigests(path, n, -1)
	delete(t.znodes, string(path))
	delete(t.ephemerals[n.owner], string(path))
	return true
}

func parentOf(path []byte) []byte { return path[:max(bytes.LastIndexByte(path, '/'), 0)] }

// subtreeMatcher returns a function that reports whether a path is root, or below it.
func subtreeMatcher(root string) func(path []byte) bool {
	return func(path []byte) bool { return zpath.Within(path, root) }
}
