// Package watch implements a server's watch [Table].
//
// Watches are not replicated. A server registers the watches of its own connections and fires them in the
// order in which it applies changes. A watch fires once unless it is persistent. The package does no I/O and
// starts no goroutines: it calls a function for each watcher, without holding its lock.
//
// As in Apache ZooKeeper, data watches and child watches are kept separately. A watcher receives at most one
// event of each kind per change, even if several of its watches match.
package watch

import (
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
)

// Kind is the kind of change that a watch reports.
type Kind uint8

// The kinds of watches.
const (
	Data  Kind = iota // creation, change of data, deletion; set by exists and getData
	Child             // change of the list of children, deletion; set by getChildren
	numKinds
)

// Mode is a bit set of watch modes. A watcher can watch the same path in several modes at once.
type Mode uint8

// The modes.
const (
	Once       Mode = 1 << iota // removed when it fires
	Persistent                  // kept after it fires
	Recursive                   // persistent, and also reports changes to descendants; only for the Data kind
	anyMode    = Once | Persistent | Recursive
)

// Table holds the watches of watchers of type W.
type Table[W comparable] struct {
	mu             sync.Mutex
	byPath         [numKinds]map[string]map[W]Mode
	byWatcher      map[W]map[watchKey]struct{}
	watchCount     int
	recursiveCount int
}

type watchKey struct {
	kind Kind
	path string
}

// New returns an empty table.
func New[W comparable]() *Table[W] {
	t := &Table[W]{byWatcher: make(map[W]map[watchKey]struct{})}
	for k := range t.byPath {
		t.byPath[k] = make(map[string]map[W]Mode)
	}
	return t
}

// Add adds a watch. Adding the same watch again has no effect.
func (t *Table[W]) Add(k Kind, m Mode, path string, w W) {
	t.mu.Lock()
	defer t.mu.Unlock()

	ws := t.byPath[k][path]
	if ws == nil {
		ws = make(map[W]Mode)
		t.byPath[k][path] = ws
	}

	had := ws[w]
	if had|m == had {
		return
	}
	ws[w] = had | m
	if m&Recursive != 0 {
		t.recursiveCount++
	}
	if had != 0 {
		return
	}

	keys := t.byWatcher[w]
	if keys == nil {
		keys = make(map[watchKey]struct{})
		t.byWatcher[w] = keys
	}
	keys[watchKey{k, path}] = struct{}{}
	t.watchCount++
}

// Fire calls send for each watcher affected by a change to the znode at path, and removes the one-time
// watches that fired.
//
// Creating or changing a znode fires its data watches. Deleting a znode fires its data and child watches,
// with a single event per watcher. A creation or deletion then fires the parent's child watches.
func (t *Table[W]) Fire(typ wire.EventType, path string, send func(w W, typ wire.EventType, path string)) {
	dataWatchers := t.trigger(Data, path)
	for _, w := range dataWatchers {
		send(w, typ, path)
	}
	if typ == wire.EventNodeDataChanged {
		return
	}

	if typ == wire.EventNodeDeleted {
		childWatchers := t.trigger(Child, path)
		if len(dataWatchers) > 0 && len(childWatchers) > 0 {
			notified := make(map[W]struct{}, len(dataWatchers))
			for _, w := range dataWatchers {
				notified[w] = struct{}{}
			}
			childWatchers = slices.DeleteFunc(childWatchers, func(w W) bool { _, ok := notified[w]; return ok })
		}
		for _, w := range childWatchers {
			send(w, typ, path)
		}
	}

	if path == "/" {
		return
	}
	parentPath := parent(path)
	for _, w := range t.trigger(Child, parentPath) {
		send(w, wire.EventNodeChildrenChanged, parentPath)
	}
}

func parent(path string) string { return path[:max(strings.LastIndexByte(path, '/'), 1)] }

// trigger returns the watchers to notify for path, without duplicates, and removes their one-time watches.
// For data watches, it includes watchers with a recursive watch on an ancestor.
func (t *Table[W]) trigger(k Kind, path string) []W {
	t.mu.Lock()
	defer t.mu.Unlock()

	ws := t.byPath[k][path]
	all := make([]W, 0, len(ws))
	for w, m := range ws {
		all = append(all, w)
		if m&Once != 0 {
			t.removeModes(watchKey{k, path}, w, Once)
		}
	}

	if k == Data && t.recursiveCount > 0 {
		all = t.appendRecursive(all, path)
	}
	return all
}

// appendRecursive appends the watchers that have a recursive watch on an ancestor of path, without
// duplicates. The caller holds the lock.
func (t *Table[W]) appendRecursive(all []W, path string) []W {
	here := len(all)
	var seen map[W]struct{}
	for path != "/" {
		path = parent(path)
		for w, m := range t.byPath[Data][path] {
			if m&Recursive == 0 {
				continue
			}
			if seen == nil {
				seen = make(map[W]struct{}, here+1)
				for _, x := range all {
					seen[x] = struct{}{}
				}
			}
			if _, ok := seen[w]; !ok {
				seen[w] = struct{}{}
				all = append(all, w)
			}
		}
	}
	return all
}

// removeModes removes modes of one watcher from one path, and reports whether any was set. The caller holds the lock.
func (t *Table[W]) removeModes(at watchKey, w W, m Mode) bool {
	ws := t.byPath[at.kind][at.path]
	had := ws[w]
	if had&m == 0 {
		return false
	}

	if had&m&Recursive != 0 {
		t.recursiveCount--
	}
	if left := had &^ m; left != 0 {
		ws[w] = left
		return true
	}

	delete(ws, w)
	if len(ws) == 0 {
		delete(t.byPath[at.kind], at.path)
	}
	keys := t.byWatcher[w]
	delete(keys, at)
	if len(keys) == 0 {
		delete(t.byWatcher, w)
	}
	t.watchCount--
	return true
}

// modesForType returns the data and child watch modes that a checkWatches or removeWatches request refers to.
func modesForType(typ wire.WatcherType) (data, child Mode) {
	switch typ {
	case wire.WatcherChildren:
		return 0, Once
	case wire.WatcherData:
		return Once, 0
	case wire.WatcherPersistent:
		return Persistent, Persistent
	case wire.WatcherRecursive:
		return Recursive, 0
	}
	return anyMode, anyMode
}

// Unwatch removes the watches of one type that w has on a path, and reports whether there were any.
func (t *Table[W]) Unwatch(typ wire.WatcherType, path string, w W) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	data, child := modesForType(typ)
	had := t.removeModes(watchKey{Data, path}, w, data)
	return t.removeModes(watchKey{Child, path}, w, child) || had
}

// Watches reports whether w has watches of one type on a path.
func (t *Table[W]) Watches(typ wire.WatcherType, path string, w W) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	data, child := modesForType(typ)
	return t.byPath[Data][path][w]&data != 0 || t.byPath[Child][path][w]&child != 0
}

// Remove removes all watches of w.
func (t *Table[W]) Remove(w W) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for k := range t.byWatcher[w] {
		t.removeModes(k, w, anyMode)
	}
}

// Counts returns the numbers of watchers, of watched paths, and of watches.
func (t *Table[W]) Counts() (watchers, paths, watches int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	paths = len(t.byPath[Data])
	for p := range t.byPath[Child] {
		if _, both := t.byPath[Data][p]; !both {
			paths++
		}
	}
	return len(t.byWatcher), paths, t.watchCount
}
