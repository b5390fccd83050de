package watch_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// TestWatchGoesOnFromAFile stops a watch in the middle of a burst, and goes on with a file.
func TestWatchGoesOnFromAFile(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/app", "/app/a", "/app/b", "/app/c"} {
		check[string](t)(c.Create(ctx, p, []byte("1"), ops.CreateOptions{}))
	}
	catchUp(t, servers)
	name := filepath.Join(t.TempDir(), "state")
	opts := watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true, Initial: true}
	run := func(count int) (got []string) {
		t.Helper()
		f, state, err := watch.OpenFile(name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, _, err := watch.OpenFile(name); !errors.Is(err, watch.ErrInUse) {
			t.Errorf("a second watch on the file: %v", err)
		}
		opts.State = state
		s := open(t, servers, opts)
		for events, err := range s.Follow(s.ctx, watch.Limits{Count: count}) {
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range events {
				if e.Kind != watch.Gap {
					got = append(got, told(e)+" "+string(e.Before))
				}
			}
		}
		if err := f.Save(s.State()); err != nil {
			t.Fatal(err)
		}
		return got
	}
	expect := func(got []string, want ...string) {
		t.Helper()
		if len(got) != len(want) {
			t.Fatalf("%q, want %q", got, want)
		}
		for i := range want {
			if got[i] != want[i] {
				t.Errorf("%q, want %q", got[i], want[i])
			}
		}
	}
	expect(run(3), "created /app synthetic ", "created /app/a synthetic ", "created /app/b synthetic ")
	check[ops.Stat](t)(c.Set(ctx, "/app/a", []byte("2"), ops.Any))
	if err := c.Delete(ctx, "/app/b", ops.Any); err != nil {
		t.Fatal(err)
	}
	catchUp(t, servers)
	expect(run(3), "created /app/c synthetic ", "deleted /app/b synthetic 1", "changed /app/a synthetic 1")

	if left, _ := os.ReadDir(filepath.Dir(name)); len(left) != 1 {
		t.Errorf("want the state alone, got %v", left)
	}

	opts.Recursive = false
	f, state, err := watch.OpenFile(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	opts.State = state
	if _, err := watch.Open(ctx, nil, opts); !errors.Is(err, watch.ErrState) {
		t.Errorf("the state of another watch: %v", err)
	}
}
