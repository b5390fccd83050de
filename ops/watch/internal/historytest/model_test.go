package historytest

import (
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// root is the path of the followed znode in histories and in the model.
const root = "/t"

// maxZnodes is the size of the largest tree that a watcher polls completely.
const maxZnodes = 20

// node is a znode in the model.
type node struct {
	data              []byte
	ephemeral, hidden bool
}

// tree maps paths to znodes.
type tree map[string]node

// subtree returns path and its descendants, parents first.
func (t tree) subtree(path string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(p string) bool { return !zpath.Within(p, path) })
}

// countChildren returns the number of children that users see.
func (t tree) countChildren(path string) (n int) {
	for p := range t {
		if ops.Parent(p) == path && !recipelayout.IsPlaceholder(p) {
			n++
		}
	}
	return n
}

func (t tree) has(path string) bool {
	_, exists := t[path]
	return exists
}

// isEmpty reports whether the root is missing, or has neither a value nor children.
func (t tree) isEmpty() bool { return len(t) <= 1 && len(t[root].data) == 0 }

func (t tree) hasHidden() bool {
	for _, n := range t {
		if n.hidden {
			return true
		}
	}
	return false
}

// state is a tree that has existed on the servers.
type state struct {
	tree  tree
	since time.Time
}

// change is one operation that the model has applied, and that the servers must apply too.
type change struct {
	kind string // "create", "set" or "delete"
	path string
	node node
}

// model knows every state that the servers have had.
type model struct {
	tree        tree
	states      []state // the last one equals tree
	lossAt      int     // index of the first state after the data loss, or 0
	backup      tree    // the znodes that have been deleted or lost
	deletions   map[string]int
	everHidden  map[string]bool
	everWritten map[string]bool // the value was set after the creation
	changes     []change        // since the last commit
}

func newModel() *model {
	m := &model{
		tree:        tree{},
		backup:      tree{},
		deletions:   map[string]int{},
		everHidden:  map[string]bool{},
		everWritten: map[string]bool{},
	}
	m.commit()
	return m
}

// commit ends a transaction, and returns its operations.
func (m *model) commit() []change {
	m.states = append(m.states, state{maps.Clone(m.tree), time.Now()})
	changes := m.changes
	m.changes = nil
	return changes
}

// now returns the index of the current state.
func (m *model) now() int { return len(m.states) - 1 }

func (m *model) hasLostData() bool { return m.lossAt > 0 }

func (m *model) apply(e edit) {
	switch e.verb {
	case "rm":
		m.remove(e.path)
	case "renew":
		for _, path := range m.remove(e.path) {
			m.create(path, m.backup[path])
		}
	case "restore":
		for _, path := range m.backup.subtree(e.path) {
			m.create(path, m.backup[path])
		}
	default:
		m.put(e.path, node{data: values[e.value], ephemeral: e.verb == "ephemeral" && e.path != root, hidden: e.verb == "hidden"})
	}
}

// put creates n, or gives its value to the existing znode.
func (m *model) put(path string, n node) {
	old, exists := m.tree[path]
	if !exists {
		m.create(path, n)
		return
	}

	old.data = n.data
	m.tree[path] = old
	m.everWritten[path] = true
	m.changes = append(m.changes, change{"set", path, old})
}

// create creates a znode and its parents, as far as that is possible.
func (m *model) create(path string, n node) {
	if path != root {
		m.create(ops.Parent(path), node{data: n.data})
	}

	parent, hasParent := m.tree[ops.Parent(path)]
	hasPlace := path == root || (hasParent && !parent.ephemeral)
	if m.tree.has(path) || !hasPlace || len(m.tree) == maxZnodes {
		return
	}

	m.tree[path] = n
	m.setHidden(path, n.hidden)
	m.changes = append(m.changes, change{"create", path, n})
}

// remove deletes a subtree, and returns its paths, parents first.
func (m *model) remove(top string) []string {
	paths := m.tree.subtree(top)
	for _, path := range slices.Backward(paths) {
		m.backup[path] = m.tree[path]
		delete(m.tree, path)
		m.deletions[path]++
		m.changes = append(m.changes, change{kind: "delete", path: path})
	}
	return paths
}

func (m *model) setHidden(path string, hidden bool) {
	n := m.tree[path]
	n.hidden = hidden
	m.tree[path] = n

	if hidden {
		m.everHidden[path] = true
	}
}
