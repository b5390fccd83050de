package watch

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The reads of a batch are several requests, so a subtree may be deleted between two of them.
func TestChildThatWasReadBeforeItsParentWasDeletedStaysDeleted(t *testing.T) {
	t.Parallel()
	ctx, servers := t.Context(), clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	if _, err := c.Create(ctx, "/t/parent/child", nil, ops.CreateOptions{Parents: true}); err != nil {
		t.Fatal(err)
	}
	dial := func(context.Context, int64) (*ops.Conn, error) { return clustertest.Dial(t, servers), nil }
	w, err := Open(ctx, dial, Options{Paths: []string{"/t"}, Recursive: true})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	child, err := w.read(ctx, []string{"/t/parent/child"}, false)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Remove(ctx, "/t/parent", ops.RemoveOptions{Recursive: true}); err != nil {
		t.Fatal(err)
	}
	parent, err := w.read(ctx, []string{"/t/parent"}, false)
	if err != nil {
		t.Fatal(err)
	}
	d := w.newReconciler()
	d.compareAll(slices.Concat(child, parent))
	var got []string
	for _, e := range d.events {
		got = append(got, fmt.Sprint(e.Kind, " ", e.Path))
	}
	if want := []string{"deleted /t/parent/child", "deleted /t/parent"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
