package watch_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server/watch"
	"github.com/zooctl/zooctl/internal/wire"
)

// fire triggers the watches that match a znode change, and returns the events as sorted WATCHER:TYPE:PATH strings.
func fire(t *watch.Table[string], typ wire.EventType, path string) string {
	var got []string
	t.Fire(typ, path, func(w string, typ wire.EventType, path string) {
		got = append(got, fmt.Sprintf("%s:%d:%s", w, typ, path))
	})
	slices.Sort(got)
	return strings.Join(got, " ")
}

func TestZnodeChangeNotifiesEachMatchingWatcherOnce(t *testing.T) {
	for _, c := range []struct {
		name string
		typ  wire.EventType
		path string
		want string
	}{
		{"created", wire.EventNodeCreated, "/a/b", "data:1:/a/b parent:4:/a"},
		{"changed", wire.EventNodeDataChanged, "/a/b", "both:3:/a/b data:3:/a/b"},
		{"deleted", wire.EventNodeDeleted, "/a/b", "both:2:/a/b child:2:/a/b data:2:/a/b parent:4:/a"},
		{"below the root", wire.EventNodeCreated, "/x", "root:4:/"},
		{"elsewhere", wire.EventNodeCreated, "/a/bb", "parent:4:/a"},
	} {
		tb := watch.New[string]()
		tb.Add(watch.Data, watch.Once, "/a/b", "data")
		tb.Add(watch.Child, watch.Once, "/a", "parent")
		tb.Add(watch.Child, watch.Once, "/", "root")
		if c.name != "created" {
			tb.Add(watch.Child, watch.Once, "/a/b", "child")
			tb.Add(watch.Data, watch.Once, "/a/b", "both")
			tb.Add(watch.Child, watch.Once, "/a/b", "both")
			tb.Add(watch.Child, watch.Once, "/a/b", "both")
		}

		assert.Equal(t, c.want, fire(tb, c.typ, c.path), "%s: events", c.name)
		left := fire(tb, c.typ, c.path)
		assert.Empty(t, left, "%s: events when the change is repeated", c.name)
	}
}

func assertCounts[W comparable](t *testing.T, table *watch.Table[W], watchers, paths, watches int) {
	t.Helper()
	gotWatchers, gotPaths, gotWatches := table.Counts()
	assert.Equal(t, watchers, gotWatchers, "number of watchers")
	assert.Equal(t, paths, gotPaths, "number of watched paths")
	assert.Equal(t, watches, gotWatches, "number of watches")
}

func TestRemovingWatcherDropsItsWatchesAndUpdatesCounts(t *testing.T) {
	tb := watch.New[int]()
	for w := range 10 {
		tb.Add(watch.Data, watch.Once, "/a", w)
		tb.Add(watch.Child, watch.Once, "/a", w)
		tb.Add(watch.Data, watch.Once, fmt.Sprint("/own", w), w)
	}
	assertCounts(t, tb, 10, 11, 30)

	tb.Remove(3)
	tb.Remove(3)
	tb.Fire(wire.EventNodeDataChanged, "/a", func(w int, _ wire.EventType, _ string) {
		assert.NotEqual(t, 3, w, "Fire must not notify a removed watcher")
	})
	assertCounts(t, tb, 9, 10, 18)

	for w := range 10 {
		tb.Remove(w)
	}
	assertCounts(t, tb, 0, 0, 0)
}

// A persistent watch must fire for every change. A client with several matching watches must receive only one event
// per change.
func TestPersistentWatchFiresForEveryChange(t *testing.T) {
	tb := watch.New[string]()
	tb.Add(watch.Data, watch.Persistent, "/a", "p")
	tb.Add(watch.Child, watch.Persistent, "/a", "p")
	tb.Add(watch.Data, watch.Once, "/a", "p")

	for _, c := range []struct {
		typ  wire.EventType
		path string
		want string
	}{
		{wire.EventNodeCreated, "/a", "p:1:/a"}, {wire.EventNodeDataChanged, "/a", "p:3:/a"}, {wire.EventNodeCreated, "/a/b", "p:4:/a"},
		{wire.EventNodeDeleted, "/a/b", "p:4:/a"}, {wire.EventNodeDataChanged, "/a/b", ""}, {wire.EventNodeDeleted, "/a", "p:2:/a"}, {wire.EventNodeCreated, "/a", "p:1:/a"},
	} {
		assert.Equal(t, c.want, fire(tb, c.typ, c.path), "Fire(%d, %s)", c.typ, c.path)
	}

	assert.False(t, tb.Watches(wire.WatcherData, "/a", "p"), "the one-time watch must be removed")
	assert.True(t, tb.Watches(wire.WatcherPersistent, "/a", "p"), "the persistent watch must remain")
	assert.False(t, tb.Watches(wire.WatcherRecursive, "/a", "p"), "no recursive watch was added")
}

func TestNonRecursiveWatchesIgnoreDescendants(t *testing.T) {
	tb := watch.New[string]()
	tb.Add(watch.Data, watch.Once, "/a", "once")
	tb.Add(watch.Data, watch.Persistent, "/a", "persistent")
	tb.Add(watch.Data, watch.Recursive, "/a", "recursive") // Fire looks at ancestor paths only if a recursive watch exists
	assert.Equal(t, "recursive:3:/a/b", fire(tb, wire.EventNodeDataChanged, "/a/b"), "events for a descendant")
}

// When /a/b is created, a recursive watch on /a reports NodeCreated for /a/b. It does not report NodeChildrenChanged
// for /a.
func TestRecursiveWatchReportsDescendants(t *testing.T) {
	tb := watch.New[string]()
	tb.Add(watch.Data, watch.Recursive, "/a", "r")
	tb.Add(watch.Data, watch.Recursive, "/", "root")
	tb.Add(watch.Data, watch.Recursive, "/a/b", "r")
	tb.Add(watch.Child, watch.Once, "/a", "once")

	for _, c := range []struct {
		typ  wire.EventType
		path string
		want string
	}{
		{wire.EventNodeCreated, "/a/b", "once:4:/a r:1:/a/b root:1:/a/b"}, {wire.EventNodeDataChanged, "/a/b/c", "r:3:/a/b/c root:3:/a/b/c"},
		{wire.EventNodeDeleted, "/a", "r:2:/a root:2:/a"}, {wire.EventNodeCreated, "/ab", "root:1:/ab"},
	} {
		assert.Equal(t, c.want, fire(tb, c.typ, c.path), "Fire(%d, %s)", c.typ, c.path)
	}

	assert.True(t, tb.Unwatch(wire.WatcherAny, "/a", "r"), "remove an existing watch")
	assert.False(t, tb.Unwatch(wire.WatcherAny, "/a", "r"), "remove the same watch again")
	assert.False(t, tb.Unwatch(wire.WatcherData, "/a/b", "r"), "remove a watch of the wrong type")
	assert.Equal(t, "root:3:/a", fire(tb, wire.EventNodeDataChanged, "/a"), "events after Unwatch")

	tb.Remove("root")
	tb.Unwatch(wire.WatcherRecursive, "/a/b", "r")
	assertCounts(t, tb, 0, 0, 0)
	assert.Empty(t, fire(tb, wire.EventNodeDataChanged, "/a/b"), "events after removing all watches")
}
