package tree

import (
	"maps"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// Tree is the replicated state: znodes and sessions.
type Tree struct {
	root              *Node
	count             int // number of znodes
	sessions          map[int64]*session
	containersAndTTLs map[*Node]struct{}  // containers and TTL znodes
	quotas            map[string]struct{} // paths that have a quota
	acls              aclTable
	zxid              int64
	dataSize          int64
	ephemeralCount    int

	members       []Member         // ensemble members; empty on a standalone server
	configVersion int64            // zxid of the last change of members, or 0
	pending       *pendingReconfig // the reconfig that is under way, or nil

	snapshotGeneration uint64 // incremented by each snapshot, for copy-on-write
	openSnapshots      []*Snapshot

	inMulti       bool     // a multi is being applied
	undo          []func() // undo log of the current multi
	quotaUpdates  []func() // quota updates deferred until the multi succeeds
	aclsToRelease []int32  // ACLs of znodes that the multi has deleted
}

// Node is a znode. It is valid until the next Apply.
//
// The garbage collector may have to scan a million Nodes, so the struct is kept small and rarely used
// properties have no field of their own.
type Node struct {
	path     string
	data     []byte
	parent   *Node            // nil for the root
	children map[string]*Node // by name; nil until there is one
	nodeMeta
	generation    uint64 // the tree's snapshotGeneration when this znode last changed; see saveForSnapshots
	acl           int32  // index in the table of ACLs
	peakChildren  int32  // maximum number of children so far
	childrenAdded int32  // number of children ever added
	siblingOrder  int32  // insertion order among its siblings, starting at 1
}

// nodeMeta holds the znode properties that a snapshot stores besides the path, data and ACL.
type nodeMeta struct {
	czxid, mzxid, pzxid int64
	ctime, mtime        int64
	version, aversion   int32
	childrenCreated     int32 // number of children ever created, which is the next sequence number
	owner               int64 // an ephemeral's session ID, a container or TTL marker (see kinds.go), or 0
}

// New returns the tree of a new ensemble: the root and the znodes below /zookeeper.
func New() *Tree {
	t := newEmptyTree()
	world, _ := t.acls.acquire(wire.AppendACLs(nil, wire.WorldACL()), nil, 0)
	readOnly, _ := t.acls.acquire(wire.AppendACLs(nil, []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}), nil, 0)
	for _, path := range []string{"/", "/zookeeper", "/zookeeper/quota"} {
		t.insert(&Node{path: path, data: []byte{}, acl: world})
		t.acls.addRef(world)
	}
	t.acls.release(world) // drop the extra reference taken by acquire
	t.insert(&Node{path: ConfigPath, data: []byte{}, acl: readOnly, aversion: -1})
	return t
}

func newEmptyTree() *Tree {
	return &Tree{sessions: make(map[int64]*session), containersAndTTLs: make(map[*Node]struct{}), quotas: make(map[string]struct{})}
}

// insert adds n to the tree. Its parent must exist.
func (t *Tree) insert(n *Node) {
	if n.path != "/" {
		t.insertChild(t.Node(parent(n.path)), n)
		return
	}
	t.root = n
	t.count++
	t.dataSize += int64(len(n.path) + len(n.data))
}

// insertChild adds n to the tree as a child of p.
func (t *Tree) insertChild(p, n *Node) {
	t.count++
	t.dataSize += int64(len(n.path) + len(n.data))
	switch {
	case isEphemeralOwner(n.owner):
		t.sessions[n.owner].addEphemeral(n)
		t.ephemeralCount++
	case isContainerOrTTL(n.owner):
		t.containersAndTTLs[n] = struct{}{}
	}
	n.parent = p
	p.addChild(n)
}

// addChild adds child to n.children.
func (n *Node) addChild(child *Node) {
	if n.children == nil {
		n.children = make(map[string]*Node)
	}
	if child.siblingOrder == 0 { // a znode restored by rollBack keeps its original order
		n.childrenAdded++
		child.siblingOrder = n.childrenAdded
	}
	n.children[base(child.path)] = child
	n.peakChildren = max(n.peakChildren, int32(len(n.children)))
}

// shrinkMapThreshold is the peak size above which a children map is reallocated once it is mostly empty.
const shrinkMapThreshold = 1 << 10

// remove undoes insert.
func (t *Tree) remove(n *Node) {
	t.count--
	t.dataSize -= int64(len(n.path) + len(n.data))
	switch {
	case isEphemeralOwner(n.owner):
		delete(t.sessions[n.owner].ephemerals, n)
		t.ephemeralCount--
	case isContainerOrTTL(n.owner):
		delete(t.containersAndTTLs, n)
	}

	p := n.parent
	delete(p.children, base(n.path))
	switch left := len(p.children); {
	case left == 0:
		p.children = nil
	case p.peakChildren > shrinkMapThreshold && left < int(p.peakChildren)/4: // a Go map never shrinks by itself
		p.children, p.peakChildren = maps.Clone(p.children), int32(left)
	}
}

// Node returns the znode at path, or nil.
func (t *Tree) Node(path string) *Node {
	if path == "" || path[0] != '/' {
		return nil
	}

	n := t.root
	for rest := path[1:]; rest != "" && n != nil; {
		name, after, more := strings.Cut(rest, "/")
		if more && after == "" {
			return nil // a slash at the end
		}
		n, rest = n.children[name], after
	}
	return n
}

// LastZxid returns the most recently assigned zxid.
func (t *Tree) LastZxid() int64 { return t.zxid }

// NodeCount returns the number of znodes as Apache ZooKeeper counts them. The root counts twice, as "" and
// "/".
func (t *Tree) NodeCount() int { return t.count + 1 }

// DataSize returns the total size of all znode paths and data, in bytes.
func (t *Tree) DataSize() int64 { return t.dataSize }

// EphemeralCount returns the number of ephemeral znodes.
func (t *Tree) EphemeralCount() int { return t.ephemeralCount }

// Path returns the znode's path.
func (n *Node) Path() string { return n.path }

// Data returns the znode's data, which is nil if the client stored null. The caller must not modify it.
func (n *Node) Data() []byte { return n.data }

// NumChildren returns the number of children.
func (n *Node) NumChildren() int { return len(n.children) }

// Descendants returns the number of znodes below this one.
func (n *Node) Descendants() int {
	count := len(n.children)
	for _, c := range n.children {
		if c.children != nil {
			count += c.Descendants()
		}
	}
	return count
}

// Stat returns the znode's Stat. As in Apache ZooKeeper, Cversion is 2*creates - numChildren, which increases
// by one whenever a child is created or deleted, and EphemeralOwner is 0 for containers and TTL znodes.
func (n *Node) Stat() wire.Stat {
	owner := n.owner
	if isContainerOrTTL(owner) {
		owner = 0
	}
	return wire.Stat{
		Czxid:          n.czxid,
		Mzxid:          n.mzxid,
		Pzxid:          n.pzxid,
		Ctime:          n.ctime,
		Mtime:          n.mtime,
		Version:        n.version,
		Cversion:       2*n.childrenCreated - int32(len(n.children)),
		Aversion:       n.aversion,
		EphemeralOwner: owner,
		DataLength:     int32(len(n.data)),
		NumChildren:    int32(len(n.children)),
	}
}
