//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// This file generates and compares the trees of TestRandomChangesCanBeUndone.

// tree is a snapshot with the Stat of each znode. It omits zooctl's placeholders, which undo may leave behind.
type tree struct {
	states snapshot
	stats  map[string]ops.Stat
}

func (m *undoModel) read() tree {
	all := tree{make(snapshot), make(map[string]ops.Stat)}
	for v, err := range m.other.Scan(m.t.Context(), "/", ops.ScanOptions{Data: true, ACL: true, Stat: true}) {
		require.NoError(m.t, err, "scanning the tree")
		require.NoError(m.t, v.Err, "reading %s", v.Path)
		if !strings.HasPrefix(ops.Base(v.Path), "zooctl_keep_") {
			all.states[v.Path] = znodeState{string(v.Data), fmt.Sprint(v.ACL), v.Data == nil}
			all.stats[v.Path] = v.Stat
		}
	}
	return all
}

func (t tree) isEphemeral(path string) bool { return t.stats[path].EphemeralOwner != 0 }

// isRestricted reports whether a znode or one of its ancestors has an ACL that is not open.
func (t tree) isRestricted(path string) bool {
	for ; path != "/"; path = ops.Parent(path) {
		if state, exists := t.states[path]; exists && state.acl != fmt.Sprint(wire.WorldACL()) {
			return true
		}
	}
	return false
}

// nextNumber returns the number of the next sequential child of a znode.
func (t tree) nextNumber(path string) int {
	return int(t.stats[path].Cversion+t.stats[path].NumChildren) / 2
}

var sequenceNumber = regexp.MustCompile(`\d{10}$`)

// highestChild returns the highest sequence number among the persistent children of a znode, or -1.
func (t tree) highestChild(parent string) int {
	highest := -1
	for path := range t.states {
		if n, err := strconv.Atoi(sequenceNumber.FindString(path)); err == nil && ops.Parent(path) == parent && !t.isEphemeral(path) {
			highest = max(highest, n)
		}
	}
	return highest
}

// needsCounter reports whether a copy keeps the sequence counter of a znode. Ephemeral children are not copied, so they
// do not count.
func (t tree) needsCounter(parent string) bool {
	for path := range t.states {
		if ops.Parent(path) == parent && !t.isEphemeral(path) {
			return t.highestChild(parent) >= 0
		}
	}
	return true
}

// anyACL returns a random ACL. The user may be alice, and the second client is both alice and root.
func (m *undoModel) anyACL() []wire.ACL {
	if !m.restricted || !m.oneIn(3) {
		return wire.WorldACL()
	}

	world := func(perms wire.Perm) wire.ACL { return wire.ACL{Scheme: "world", ID: "anyone", Perms: perms} }
	user := func(name string, perms wire.Perm) wire.ACL {
		return wire.ACL{Scheme: "digest", ID: ops.DigestID(name, "pw"), Perms: perms}
	}
	choices := [][]wire.ACL{
		{user("alice", wire.PermAll)},
		{user("alice", wire.PermAll), world(wire.PermRead)},
		{user("alice", wire.PermRead|wire.PermAdmin)},
		{world(wire.PermAll &^ wire.PermAdmin)}, // the servers hide root's password hash
	}
	return append(choices[m.random.IntN(len(choices))], user("root", wire.PermAll))
}

// anyData returns a null, empty, JSON or binary value.
func (m *undoModel) anyData() []byte {
	return [][]byte{nil, {}, []byte(m.value()), []byte(m.value()), []byte("\xff\x00" + m.value())}[m.random.IntN(5)]
}

// grow creates random znodes below parent, down to the third level.
func (m *undoModel) grow(parent string, depth int) {
	names := []string{"a", "b", "ab", "k"}
	m.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	count := []int{2 + m.random.IntN(3), m.random.IntN(4), m.random.IntN(2), 0}[depth]

	for _, name := range names[:count] {
		path := parent + "/" + name
		kind := m.oneOf("plain", "plain", "plain", "plain", "container", "container", "ttl", "ephemeral", "queue", "queue", "counter", "lock")
		isRecipe := kind == "queue" || kind == "lock"
		opts := ops.CreateOptions{ACL: m.anyACL(), NullData: true, Ephemeral: kind == "ephemeral"}
		opts.Container = kind == "container" || (isRecipe && !m.oneIn(3))
		if kind == "ttl" {
			opts.TTL = 24 * time.Hour
		}

		data := m.anyData()
		must.Get(m.other.Create(m.t.Context(), path, data, opts))(m.t)
		m.log = append(m.log, fmt.Sprintf("%s %s %q (null %t, container %t) %v", kind, path, data, data == nil, opts.Container, opts.ACL))
		if opts.Container {
			m.containers[must.Get(m.other.Stat(m.t.Context(), path))(m.t).Czxid] = true
		}

		m.use(path, kind, opts.ACL)
		if !isRecipe && !opts.Ephemeral {
			m.grow(path, depth+1)
		}
	}
}

// use makes the writes of an application to a queue, lock or counter.
func (m *undoModel) use(path, kind string, acl []wire.ACL) {
	ctx := m.t.Context()
	switch kind {
	case "queue":
		consumed := 1 + m.random.IntN(5)
		for i := range 5 {
			item := must.Get(m.other.Create(ctx, path+"/i-", []byte("item"), ops.CreateOptions{ACL: acl, Sequential: true}))(m.t)
			if i < consumed {
				require.NoError(m.t, m.other.Delete(ctx, item, ops.Any))
			}
		}

	case "lock":
		holder := path + "/_c_0a1b2c3d-1111-2222-3333-444455556666-lock-"
		must.Get(m.other.Create(ctx, holder, nil, ops.CreateOptions{ACL: acl, Sequential: true, Ephemeral: true}))(m.t)

	case "counter":
		increment := ops.SetOp(path, nil, ops.Any)
		must.Get(m.other.Multi(ctx, []ops.Op{increment, increment, increment}))(m.t)
	}
}

// reap deletes the containers that have lost their last child, as the servers do. Unlike them, it needs the permission.
func (m *undoModel) reap() {
	now := m.read()
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(now.stats))) {
		stat := now.stats[path]
		wasUsed := m.containers[stat.Czxid] && stat.Cversion > 0
		if wasUsed && m.other.Delete(m.t.Context(), path, ops.Any) == nil { // it fails if there are children
			m.reaped[path] = true
			m.log = append(m.log, "reaped "+path)
		}
	}
}

// recreateContainers creates the containers that old has and reap has deleted, as their applications would.
func (m *undoModel) recreateContainers(old tree) {
	for _, path := range slices.Sorted(maps.Keys(m.reaped)) {
		if _, existed := old.states[path]; existed {
			_, err := m.other.Create(m.t.Context(), path, nil, ops.CreateOptions{ACL: wire.WorldACL()})
			m.log = append(m.log, fmt.Sprintf("the application creates %s: %v", path, err))
		}
	}
}

func (m *undoModel) requireUnchanged(before tree) {
	require.Empty(m.t, m.read().states.differences(before.states), "znodes that a rejected undo has changed")
}

// requireRestored fails the test unless the tree has returned to its state before s.
func (m *undoModel) requireRestored(s *step) {
	want, got := s.before, m.read()
	for _, path := range got.states.differences(want.states) {
		m.excused[path] = m.excused[path] || m.reaped[path] || isLostEphemeral(s, got, path) || isLostNull(s, got, path)
		require.True(m.t, m.excused[path], "after the undo of %q, %s is %+v, want %+v", s.line, path, got.states[path], want.states[path])
	}
	if m.interfered { // the second client may have reset counters
		return
	}

	for path, stat := range want.stats {
		if _, exists := got.stats[path]; !exists || want.isEphemeral(path) {
			continue
		}

		// A container loses its counter, but no new child may collide with the restored ones.
		if m.reaped[path] {
			require.Greater(m.t, got.nextNumber(path), got.highestChild(path), "sequence counter of the recreated container %s", path)
			continue
		}

		if isReplacedInOneTransaction(s, path) {
			m.excused[path] = true
		}
		if m.excused[path] || m.restarted[path] {
			continue
		}

		if want.needsCounter(path) {
			require.GreaterOrEqual(m.t, got.nextNumber(path), want.nextNumber(path), "sequence counter of %s after the undo of %q", path, s.line)
		}
		if want.states[path].null {
			require.GreaterOrEqual(m.t, got.stats[path].Version, stat.Version, "version of the counter %s after the undo of %q", path, s.line)
		}

		// Other counters start again, even if the znode needed them before an earlier command.
		m.restarted[path] = got.nextNumber(path) < want.nextNumber(path) || got.stats[path].Version < stat.Version
	}
}

// isLostEphemeral reports whether path was ephemeral. Undo cannot act for its session, and so restores neither the
// znode nor its value. It keeps what a transaction has put in its place.
func isLostEphemeral(s *step, got tree, path string) bool {
	_, exists := got.states[path]
	return s.before.isEphemeral(path) && (!exists || got.isEphemeral(path) || isReplacedInOneTransaction(s, path))
}

// isLostNull reports whether the command has replaced a null value by an empty one. Undo treats both as equal.
// A filter has no such excuse, because it must keep a null value null.
func isLostNull(s *step, got tree, path string) bool {
	old := s.before.states[path]
	emptied := znodeState{acl: old.acl}
	after, exists := s.after.states[path]
	return !startsChild(s.line) && old.null && exists && after.data == "" && got.states[path] == emptied
}

// isReplacedInOneTransaction reports whether txn has deleted and recreated a znode. Undo takes that for a new value,
// and does not restore the counters.
func isReplacedInOneTransaction(s *step, path string) bool {
	after, exists := s.after.stats[path]
	return strings.HasPrefix(s.line, "txn ") && exists && after.Czxid != s.before.stats[path].Czxid
}
