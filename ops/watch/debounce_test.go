package watch_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestMergeCoalescesWatchEventsForTheSameZnode(t *testing.T) {
	got := ""
	for _, e := range watch.Merge([]watch.Event{
		{Kind: watch.Created, Path: "/a"}, {Kind: watch.Changed, Path: "/a", Before: []byte("1")}, {Kind: watch.Changed, Path: "/b"},
		{Kind: watch.Children, Path: "/a", Added: []string{"x", "y"}}, {Kind: watch.Changed, Path: "/a", Before: []byte("2")},
		{Kind: watch.Deleted, Path: "/b"}, {Kind: watch.Created, Path: "/b"}, {Kind: watch.Children, Path: "/a", Removed: []string{"x"}},
	}) {
		got += fmt.Sprintf("%s %s %s%v%v %v; ", e.Kind, e.Path, e.Before, e.Added, e.Removed, e.Coalesced)
	}
	want := "created /a [][] false; changed /a 1[][] true; deleted /b [][] true; created /b [][] false; children /a [y][x] true; "
	assert.Equal(t, want, got, "merged events")
}

func TestDebouncedWatchDelaysEventsUntilChangesStop(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	c := testzk.Dial(t, server)
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: []string{server}, SessionTimeout: testwait.SessionTimeout, Seen: seen, ConnectTimeout: testwait.Timeout})
	}

	for settle, wantHeld := range map[time.Duration]bool{time.Hour: true, time.Millisecond: false} {
		path := fmt.Sprint("/", settle)
		w, err := watch.Open(t.Context(), dial, watch.Options{Paths: []string{path}, Settle: settle})
		require.NoError(t, err)
		defer w.Close()

		must.Get(c.Create(t.Context(), path, nil, ops.CreateOptions{}))(t)
		var events []watch.Event
		testwait.Until(t, "the change is held or reported", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			events, _ = w.Next(ctx)
			return len(events) > 0 || (wantHeld && len(w.State().Rest) > 0)
		})

		assert.Equal(t, wantHeld, len(events) == 0, "whether Settle=%v delays the event; got %v", settle, events)
	}
}

func TestDebouncedWatchDeliversPendingEventsBeforeStopping(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	c := testzk.Dial(t, server)
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: []string{server}, SessionTimeout: testwait.SessionTimeout, Seen: seen, ConnectTimeout: testwait.Timeout})
	}
	ready, err := watch.ParseCondition("value=ready")
	require.NoError(t, err)

	for path, limits := range map[string]watch.Limits{"/until": {Until: &ready}, "/for": {For: time.Nanosecond}} {
		w, err := watch.Open(t.Context(), dial, watch.Options{Paths: []string{path}, Values: true, Settle: time.Hour})
		require.NoError(t, err)
		defer w.Close()

		must.Get(c.Create(t.Context(), path, []byte("ready"), ops.CreateOptions{}))(t)
		testwait.Until(t, "the change is held", func() bool {
			if limits.For == 0 {
				return true
			}
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			_, _ = w.Next(ctx)
			return len(w.State().Rest) > 0
		})

		ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
		defer cancel()
		var all []watch.Event
		for events, err := range w.Follow(ctx, limits) {
			all = append(all, events...)
			assert.NoError(t, err, "Follow %s", path)
		}

		require.Len(t, all, 1, "events for %s", path)
		assert.Equal(t, watch.Created, all[0].Kind, "events for %s: Kind", path)
	}
}
