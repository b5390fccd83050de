package queue_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// assertLineFlags consumes len(want) queue items and checks that IsLine returns want[i] for the ith item. IsLine
// reports whether a worker should append a newline to the item's data.
func assertLineFlags(t *testing.T, k *queue.Consumer, want ...bool) {
	t.Helper()
	for _, want := range want {
		i := claimNext(t, k)
		got, err := i.IsLine(t.Context())
		assert.Equal(t, want, got, "IsLine of %v", i.Name)
		assert.NoError(t, err, "IsLine of %v", i.Name)
		complete(t, i)
	}
}

// The metadata in this test is a flag that tells a worker to append a newline to the queue item's data.
func TestPushStoresItemMetadataEvenIfReplyIsLost(t *testing.T) {
	t.Parallel()

	p := wiretest.NewProxy(t, testzk.First(startEnsemble(t)))
	c := dial(t, p.Addr)
	q := openQueue(t, c, queue.Kazoo)

	push(t, q, queue.PushOptions{Lines: true}, "a")
	push(t, q, queue.PushOptions{}, "b")
	p.CutReply(wire.OpMulti)
	push(t, q, queue.PushOptions{Lines: true}, "c", "d")
	push(t, q, queue.PushOptions{}, "e")

	k := q.NewConsumer()
	assertLineFlags(t, k, true, false, true, true, false)

	push(t, q, queue.PushOptions{Lines: true, Delay: time.Millisecond}, "f")
	assertLineFlags(t, k, true)

	assertNothingToClaim(t, k)
	assert.Empty(t, children(t, c, "/q/lines"), "line markers of the empty queue")
}

// A mark tells workers to append a newline to an item. In a stored queue, the mark can be an extra ACL entry.
func TestConsumerRecognizesLineMarkedByItsACL(t *testing.T) {
	t.Parallel()
	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "a")
	acl := append(wire.WorldACL(), wire.ACL{Perms: wire.PermRead, Scheme: "world", ID: "anyone"})
	_, err := c.Create(t.Context(), "/q/entries/entry-100-", []byte("b"), ops.CreateOptions{Sequential: true, ACL: acl})
	require.NoError(t, err, "Create")
	assertLineFlags(t, q.NewConsumer(), false, true)
}

func TestItemInRecreatedQueueDoesNotInheritMetadataOfOldItem(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Plain)
	push(t, q, queue.PushOptions{Lines: true}, "a", "b")
	assertLineFlags(t, q.NewConsumer(), true)

	_, err := c.Remove(t.Context(), "/q", ops.RemoveOptions{Recursive: true})
	require.NoError(t, err, "Remove")

	push(t, q, queue.PushOptions{}, "c")
	assertLineFlags(t, q.NewConsumer(), false)
}

// Other client libraries delete a queue item without deleting the metadata znode that zooctl created for it.
func TestPushCleansUpMetadataOfDeletedItems(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)

	const pushes = 70
	for range pushes {
		push(t, q, queue.PushOptions{Lines: true}, "a")
		require.NoError(t, c.Delete(t.Context(), "/q/entries/"+children(t, c, "/q/entries")[0], ops.Any))
	}

	if left := children(t, c, "/q/lines"); len(left) > pushes/2 {
		t.Errorf("%v line markers remain after %v pushes, want at most %v", len(left), pushes, pushes/2)
	}
}

func TestLinesGetTheACLOfTheirQueue(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)

	push(t, q, queue.PushOptions{Lines: true}, "revived")
	require.NoError(t, claimNext(t, q.NewConsumer()).Bury(t.Context(), "test"))
	must.Get(q.ReviveAll(t.Context(), must.Get(q.Letters(t.Context(), nil))(t)))(t)

	push(t, q, queue.PushOptions{Lines: true}, "pushed")
	push(t, q, queue.PushOptions{Lines: true, Delay: time.Hour}, "delayed")

	restricted := []ops.ACL{{Perms: ops.PermAll &^ ops.PermWrite, Scheme: "world", ID: "anyone"}}
	must.Get(c.SetACL(t.Context(), "/q", restricted, ops.Any))(t)
	push(t, openQueue(t, c, queue.Kazoo), queue.PushOptions{Lines: true}, "closed")

	got := make(map[string][]ops.ACL)
	for _, name := range children(t, c, "/q/entries") {
		data, _, err := c.Get(t.Context(), "/q/entries/"+name)
		require.NoError(t, err, "Get")
		got[string(data)], _, err = c.ACL(t.Context(), "/q/entries/"+name)
		require.NoError(t, err, "ACL")
	}

	open := wire.WorldACL()
	assert.Equal(t, map[string][]ops.ACL{"revived": open, "pushed": open, "delayed": open, "closed": restricted}, got, "ACLs of the items")
}
