package feed

import (
	"context"
	"os"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func TestAppliedInitialBatchIsOnlyPassedOn(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
	create := func(path string) {
		if _, err := conn.Create(t.Context(), path, nil, ops.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	create("/a")
	dial := func(context.Context, int64) (*ops.Conn, error) { return clustertest.Dial(t, servers), nil }
	w, err := watch.Open(t.Context(), dial, watch.Options{Paths: []string{"/a"}, Recursive: true, Initial: true})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	var applied, passed []string
	f := Feed{Watcher: w, Limits: watch.Limits{Count: 2}, InitialIsApplied: true, Apply: func(events []watch.Event) error {
		applied = append(applied, events[0].Path)
		return nil
	}}
	for events, err := range f.Batches(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		if passed = append(passed, events[0].Path); len(passed) == 1 {
			create("/a/b")
		}
	}
	if !slices.Equal(passed, []string{"/a", "/a/b"}) || !slices.Equal(applied, []string{"/a/b"}) {
		t.Errorf("passed on %v, applied %v", passed, applied)
	}
}
