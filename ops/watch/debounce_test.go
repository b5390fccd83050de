package watch_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestMergeKeepsTheLastWordOnEachZnode(t *testing.T) {
	got := ""
	for _, e := range watch.Merge([]watch.Event{
		{Kind: watch.Created, Path: "/a"}, {Kind: watch.Changed, Path: "/a", Before: []byte("1")}, {Kind: watch.Changed, Path: "/b"},
		{Kind: watch.Children, Path: "/a", Added: []string{"x", "y"}}, {Kind: watch.Changed, Path: "/a", Before: []byte("2")},
		{Kind: watch.Deleted, Path: "/b"}, {Kind: watch.Created, Path: "/b"}, {Kind: watch.Children, Path: "/a", Removed: []string{"x"}},
	}) {
		got += fmt.Sprintf("%s %s %s%v%v %v; ", e.Kind, e.Path, e.Before, e.Added, e.Removed, e.Coalesced)
	}
	if want := "created /a [][] false; changed /a 1[][] true; deleted /b [][] true; created /b [][] false; children /a [y][x] true; "; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}

func TestSettleHoldsChangesUntilThereIsQuiet(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	c := clustertest.Dial(t, server)
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: []string{server}, Seen: seen, ConnectTimeout: clustertest.Patience})
	}
	for settle, wantHeld := range map[time.Duration]bool{time.Hour: true, time.Millisecond: false} {
		path := fmt.Sprint("/", settle)
		w, err := watch.Open(t.Context(), dial, watch.Options{Paths: []string{path}, Settle: settle})
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		if _, err := c.Create(t.Context(), path, nil, ops.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		var events []watch.Event
		clustertest.Until(t, "the change is held or reported", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			events, _ = w.Next(ctx)
			return len(events) > 0 || (wantHeld && len(w.State().Rest) > 0)
		})
		if held := len(events) == 0; held != wantHeld {
			t.Errorf("settle %v: %v", settle, events)
		}
	}
}

func TestSettleHidesNothingFromTheLimits(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	c := clustertest.Dial(t, server)
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: []string{server}, Seen: seen, ConnectTimeout: clustertest.Patience})
	}
	ready, err := watch.ParseCondition("value=ready")
	if err != nil {
		t.Fatal(err)
	}
	for path, limits := range map[string]watch.Limits{"/until": {Until: &ready}, "/for": {For: time.Nanosecond}} {
		w, err := watch.Open(t.Context(), dial, watch.Options{Paths: []string{path}, Values: true, Settle: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		if _, err := c.Create(t.Context(), path, []byte("ready"), ops.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		clustertest.Until(t, "the change is held", func() bool {
			if limits.For == 0 {
				return true
			}
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			_, _ = w.Next(ctx)
			return len(w.State().Rest) > 0
		})
		ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
		defer cancel()
		var all []watch.Event
		for events, err := range w.Follow(ctx, limits) {
			if all = append(all, events...); err != nil {
				t.Error(path, err)
			}
		}
		if len(all) != 1 || all[0].Kind != watch.Created {
			t.Errorf("%s: %v", path, all)
		}
	}
}
