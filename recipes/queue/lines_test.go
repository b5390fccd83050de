package queue_test

import (
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/queue"
)

// takeLines takes an item for each of want, which says whether it is a line.
func takeLines(t *testing.T, k *queue.Consumer, want ...bool) {
	t.Helper()
	for _, want := range want {
		i := next(t, k)
		if got, err := i.IsLine(t.Context()); got != want || err != nil {
			t.Errorf("%s is a line: %v, want %v: %v", i.Name, got, want, err)
		}
		done(t, i)
	}
}

func TestLinesOutlastALostAnswer(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, clustertest.First(servers(t)))
	c := dial(t, p.Addr)
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{Lines: true}, "a")
	push(t, q, queue.PushOptions{}, "b")
	p.CutReply(wire.OpMulti)
	push(t, q, queue.PushOptions{Lines: true}, "c", "d")
	push(t, q, queue.PushOptions{}, "e")
	k := q.NewConsumer()
	takeLines(t, k, true, false, true, true, false)
	push(t, q, queue.PushOptions{Lines: true, Delay: time.Millisecond}, "f")
	takeLines(t, k, true)
	isEmpty(t, k)
	if left := children(t, c, "/q/lines"); len(left) > 0 {
		t.Errorf("the empty queue has the marks %q", left)
	}
}

func TestLinesOfTheReleasesAreLines(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "a")
	acl := append(wire.WorldACL(), wire.ACL{Perms: wire.PermRead, Scheme: "world", ID: "anyone"})
	if _, err := c.Create(t.Context(), "/q/entries/entry-100-", []byte("b"), ops.CreateOptions{Sequential: true, ACL: acl}); err != nil {
		t.Fatal(err)
	}
	takeLines(t, q.NewConsumer(), false, true)
}

func TestMarksOfADeletedQueueMakeNoLines(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Plain)
	push(t, q, queue.PushOptions{Lines: true}, "a", "b")
	takeLines(t, q.NewConsumer(), true)
	if _, err := c.Remove(t.Context(), "/q", ops.RemoveOptions{Recursive: true}); err != nil {
		t.Fatal(err)
	}
	push(t, q, queue.PushOptions{}, "c")
	takeLines(t, q.NewConsumer(), false)
}

func TestMarksDoNotPileUpWithOtherConsumers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	const pushes = 70
	for range pushes {
		push(t, q, queue.PushOptions{Lines: true}, "a")
		if err := c.Delete(t.Context(), "/q/entries/"+children(t, c, "/q/entries")[0], ops.Any); err != nil {
			t.Fatal(err)
		}
	}
	if left := children(t, c, "/q/lines"); len(left) > pushes/2 {
		t.Errorf("%d marks are left of %d", len(left), pushes)
	}
}

func TestLinesOfOpenQueuesHaveTheMarkOfTheReleases(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{Lines: true}, "revived")
	if err := next(t, q.NewConsumer()).Bury(t.Context(), "test"); err != nil {
		t.Fatal(err)
	}
	letters, err := q.Letters(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := q.Revive(t.Context(), letters[0]); err != nil {
		t.Fatal(err)
	}
	push(t, q, queue.PushOptions{Lines: true}, "pushed")
	push(t, q, queue.PushOptions{Lines: true, Delay: time.Hour}, "delayed")
	push(t, q, queue.PushOptions{}, "no line")
	closed := []wire.ACL{{Perms: wire.PermAll &^ wire.PermWrite, Scheme: "world", ID: "anyone"}}
	if _, err := c.SetACL(t.Context(), "/q", closed, ops.Any); err != nil {
		t.Fatal(err)
	}
	push(t, open(t, c, queue.Kazoo), queue.PushOptions{Lines: true}, "closed")

	marked := append(wire.WorldACL(), wire.ACL{Perms: wire.PermRead, Scheme: "world", ID: "anyone"})
	want := map[string][]wire.ACL{"revived": marked, "pushed": marked, "delayed": marked, "no line": wire.WorldACL(), "closed": closed}
	names := children(t, c, "/q/entries")
	if len(names) != len(want) {
		t.Fatal(names)
	}
	for _, name := range names {
		data, _, _ := c.Get(t.Context(), "/q/entries/"+name)
		if acl, _, err := c.ACL(t.Context(), "/q/entries/"+name); !slices.Equal(acl, want[string(data)]) {
			t.Errorf("%q has the ACL %v, want %v: %v", data, acl, want[string(data)], err)
		}
	}
}
