package tree

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// ErrSnapshot means that a snapshot is incomplete or damaged.
var ErrSnapshot = errors.New("corrupt tree snapshot")

// Load reads a snapshot and verifies its checksum and internal consistency. Memory is allocated in proportion
// to the bytes actually read, not to the lengths that the input declares.
func Load(r io.Reader) (*Tree, error) {
	t := newEmptyTree()
	l := loader{t: t, acls: make(map[int32]int32)}
	var frame []byte
	var crc uint32
	for first := true; ; first = false {
		var err error
		if frame, err = wire.ReadFrame(r, maxRecord, frame); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrSnapshot, err)
		}

		d := wire.NewDecoder(frame)
		kind, ok := byte(0), false
		if len(frame) > 0 {
			kind = frame[0]
			d = wire.NewDecoder(frame[1:])
		}

		switch {
		case first != (kind == recHead):
		case kind == recHead:
			ok = d.String() == snapshotMagic && d.Int32() == snapshotVersion
			t.zxid = d.Int64()
		case kind == recConfig:
			ok = t.loadConfig(&d)
		case kind == recSession:
			ok = t.loadSession(&d)
		case kind == recACL:
			ok = l.readACL(&d)
		case kind == recNode:
			ok = l.readNode(&d)
		case kind == recEnd:
			if uint32(d.Int32()) != crc || d.Err() != nil {
				return nil, fmt.Errorf("%w: wrong checksum", ErrSnapshot)
			}
			if err := l.finish(); err != nil {
				return nil, err
			}
			return t, nil
		}
		if !ok || d.Err() != nil {
			return nil, fmt.Errorf("%w: unexpected record of kind %d", ErrSnapshot, kind)
		}

		crc = crc32.Update(crc, castagnoli(), binary.BigEndian.AppendUint32(nil, uint32(len(frame))))
		crc = crc32.Update(crc, castagnoli(), frame)
	}
}

func (t *Tree) loadSession(d *wire.Decoder) bool {
	var r wire.SessionRecord
	r.Decode(d)
	t.sessions[r.ID] = &session{ID: r.ID, Timeout: r.Timeout, Password: r.Password, Conn: uint64(d.Int64()), seq: uint32(d.Int32())}
	return true
}

// loader rebuilds the tree from a snapshot. Znodes that changed while the snapshot was being written may
// appear twice, or after their children.
type loader struct {
	t              *Tree
	acls           map[int32]int32 // maps the snapshot's ACL indices to this tree's
	awaitingParent []*Node         // znodes that were read before their parents
}

// readACL adds an ACL record to the tree's ACL table and reports whether the record is valid. The loader
// holds a reference to the ACL until finish.
func (l *loader) readACL(d *wire.Decoder) bool {
	id := d.Int32()
	encodedACL := string(d.Rest())
	list := make([]wire.ACL, d.Count(12))
	for i := range list {
		list[i].Decode(d)
	}

	_, duplicate := l.acls[id]
	if _, twice := l.t.acls.ids[encodedACL]; d.Err() != nil || len(list) == 0 || duplicate || twice {
		return false
	}
	l.acls[id] = l.t.acls.add(encodedACL, list)
	return true
}

// readNode decodes a znode record and reports whether it is valid.
func (l *loader) readNode(d *wire.Decoder) bool {
	t := l.t
	n := &Node{path: d.String(), data: clone(d.Bytes())}
	acl, known := l.acls[d.Int32()]
	n.acl = acl
	for _, v := range [...]*int64{&n.czxid, &n.mzxid, &n.pzxid, &n.ctime, &n.mtime, &n.owner} {
		*v = d.Int64()
	}
	for _, v := range [...]*int32{&n.version, &n.aversion, &n.childrenCreated} {
		*v = d.Int32()
	}

	if d.Err() != nil || !validPath(n.path) || !known || (isEphemeralOwner(n.owner) && t.sessions[n.owner] == nil) {
		return false
	}
	if n.path != "/" && t.Node(parent(n.path)) == nil {
		l.awaitingParent = append(l.awaitingParent, n)
		return true
	}
	l.insert(n)
	return true
}

// insert adds a znode whose parent is already in the tree. It skips a duplicate, because both copies are
// identical.
func (l *loader) insert(n *Node) {
	if l.t.Node(n.path) == nil {
		l.t.acls.addRef(n.acl)
		l.t.insert(n)
	}
}

// finish inserts the znodes that were read before their parents, and rebuilds the quota table.
func (l *loader) finish() error {
	// A parent sorts before its children.
	slices.SortStableFunc(l.awaitingParent, func(a, b *Node) int { return strings.Compare(a.path, b.path) })
	for _, n := range l.awaitingParent {
		if l.t.Node(parent(n.path)) == nil {
			return fmt.Errorf("%w: %q has no parent", ErrSnapshot, n.path)
		}
		l.insert(n)
	}

	if l.t.root == nil {
		return fmt.Errorf("%w: no root", ErrSnapshot)
	}

	for _, acl := range l.acls {
		l.t.acls.release(acl) // drop the reference taken by readACL
	}
	l.t.rebuildQuotaTable()
	return nil
}
