package watch_test

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops/watch"
)

const withholdsEvents = "needs a server that withholds the events of unreadable znodes"

// The notices of a recreated subtree have the order of its deletion, and its znodes have the same zxid.
func TestParentIsCreatedBeforeItsChildInOneTransaction(t *testing.T) {
	t.Parallel()
	runWithEachMechanism(t, func(t *testing.T, r *race) {
		r.write("create /r/a", "create /r/a/b")
		w := r.watchTree()

		r.write("rm /r/a/b", "rm /r/a", "create /r/a", "create /r/a/b")
		assert.Equal(t, []string{"deleted /r/a/b", "deleted /r/a", "created /r/a", "created /r/a/b"}, w.drain(), "events")

		parent, _ := w.Get("/r/a")
		assert.Equal(t, int32(1), parent.Stat.NumChildren, "number of children of /r/a")
	})
}

// Reading a missing znode sets no one-time watch, and the parent's watch is set only after the znode has returned.
func TestZnodeThatReturnsBeforeItsParentIsListedIsFollowed(t *testing.T) {
	t.Parallel()
	r := newRace(t, true)
	r.write("create /r/a old")
	w := r.watchTree()

	recreate := sync.OnceFunc(func() { r.write("create /r/a new") })
	r.beforeEachRead(func(request faultproxy.Request) {
		if request.Op == wire.OpGetChildren2 {
			recreate()
		}
	})

	r.write("rm /r/a")
	assert.Equal(t, []string{"deleted /r/a", "created /r/a"}, w.drain(), "events of the recreation")
	r.write("set /r/a newer")
	assert.Equal(t, []string{"changed /r/a"}, w.drain(), "events of a later write")
}

func TestShortLivedZnodeIsReportedWithinItsParentsLifetime(t *testing.T) {
	testkind.Embedded(t, "needs persistent watches")
	t.Parallel()
	r := newRace(t, false)
	w := r.watchTree()

	r.write("create /r/a", "create /r/a/lock", "rm /r/a/lock")
	assert.Equal(t, []string{"created /r/a", "created /r/a/lock", "deleted /r/a/lock"}, w.drain(), "events below a new parent")

	r.write("create /r/a/lock", "rm /r/a/lock", "rm /r/a")
	assert.Equal(t, []string{"created /r/a/lock", "deleted /r/a/lock", "deleted /r/a"}, w.drain(), "events below a deleted parent")
}

func TestUnreadableParentIsCachedBeforeItsChild(t *testing.T) {
	testkind.Embedded(t, withholdsEvents)
	t.Parallel()
	r := newRace(t, false)
	w := r.watchTree()

	r.write("create-hidden /r/a", "create /r/a/b")
	assert.Equal(t, []string{"denied /r/a", "created /r/a/b"}, w.drain(), "events of the creation")

	// The State of an older release omits the parent, because it has never been read.
	state := w.State()
	state.Znodes = slices.DeleteFunc(state.Znodes, func(m watch.Memory) bool { return m.Path == "/r/a" })
	w = open(t, r.proxy, watch.Options{Paths: []string{"/r"}, Recursive: true, Values: true, State: state})
	w.expect("gap ", "denied /r/a synthetic")

	r.permit("/r/a", wire.PermAll)
	assert.Equal(t, []string{"created /r/a"}, w.step(true), "events of the repair")
	parent, _ := w.Get("/r/a")
	assert.Equal(t, int32(1), parent.Stat.NumChildren, "number of children of /r/a")
}

func TestDeletionOfAZnodeThatWasNeverReadableIsReportedAfterARestart(t *testing.T) {
	t.Parallel()
	r := newRace(t, false)
	r.write("create-hidden /r/a", "create-hidden /r/b")
	state := r.watchTree().State()
	state.Rest = nil

	r.write("rm /r/a")
	w := open(t, r.proxy, watch.Options{Paths: []string{"/r"}, Recursive: true, Values: true, State: state})
	w.expect("gap ", "deleted /r/a synthetic", "denied /r/b synthetic")
}

// If a write reveals the repair before a poll does, nothing else would list the znode.
func TestRepairedZnodeIsListed(t *testing.T) {
	testkind.Embedded(t, withholdsEvents)
	t.Parallel()
	r := newRace(t, false)
	r.write("create-hidden /r/a", "create /r/a/b")
	w := r.watchTree()

	r.permit("/r/a", wire.PermAll)
	r.write("set /r/a new")
	assert.Equal(t, []string{"created /r/a", "created /r/a/b"}, w.drain(), "events")
}

// The children of the new parent are cached before a poll finds out that the parent is new.
func TestDescendantsSurviveTheLateNoticeOfARecreatedParent(t *testing.T) {
	testkind.Embedded(t, withholdsEvents)
	t.Parallel()
	r := newRace(t, false)
	r.write("create /r/a")
	w := r.watchTree()

	r.permit("/r/a", unreadable)
	r.write("rm /r/a", "create-hidden /r/a", "create /r/a/b", "create /r/a/b/c")
	w.drain()
	r.permit("/r/a", wire.PermAll)
	w.step(true)

	_, exists := w.Get("/r/a/b/c")
	assert.True(t, exists, "whether /r/a/b/c is cached")
}

func TestACLChangeIsReportedOnlyIfItChangesWhatIsReadable(t *testing.T) {
	t.Parallel()
	r := newRace(t, false)
	r.write("create /r/a value")
	w := r.watchTree()
	if !hasPersistentWatches(t, w.conn) {
		t.Skip("this server does not make the watcher poll readable znodes")
	}

	r.permit("/r/a", wire.PermAll&^wire.PermDelete)
	assert.Empty(t, w.step(true), "events after a change that hides nothing")

	r.permit("/r/a", unreadable)
	assert.Equal(t, []string{"denied /r/a"}, w.step(true), "events after READ was revoked")

	r.permit("/r/a", wire.PermAll)
	events := must.Get(w.Step(w.ctx, true))(t)
	require.Len(t, events, 1, "events after READ was granted")
	assert.Equal(t, watch.Changed, events[0].Kind, "kind of the event after READ was granted")
	assert.Equal(t, "value", string(events[0].Data), "value of the event after READ was granted")

	assert.Empty(t, w.step(true), "events of the next poll")
}

func TestOnlyUnreadableZnodesArePolledWithOneTimeWatches(t *testing.T) {
	t.Parallel()
	r := newRace(t, true)
	r.write("create-hidden /r/a", "create /r/quiet")
	w := r.watchTree()

	var needless atomic.Int32
	r.beforeEachRead(func(request faultproxy.Request) {
		if request.Path != "/r/a" {
			needless.Add(1)
		}
	})

	r.permit("/r/a", wire.PermAll)
	assert.Equal(t, []string{"created /r/a"}, w.step(true), "events of the repair")
	assert.Empty(t, slices.Collect(w.Denied()), "unreadable znodes after the repair")

	r.write("set /r/a new")
	assert.Equal(t, []string{"changed /r/a"}, w.drain(), "events of a write after the repair")
	assert.Zero(t, needless.Load(), "reads of other znodes")
}
