package queue_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// createLetters creates a dead letter in /q for each item, and returns the letters. The items in lines are lines of
// text.
func createLetters(t *testing.T, c *ops.Conn, items []string, lines ...string) []queue.Letter {
	t.Helper()
	txn := []ops.Op{}
	for _, dir := range []string{"/q", "/q/entries", "/q/dead"} {
		txn = append(txn, ops.CreateOp(dir, nil, ops.CreateOptions{}))
	}
	for i, item := range items {
		data := fmt.Appendf(nil, `{"entry":"entry-100-0000000000","line":%t}`+"\n%s", slices.Contains(lines, item), item)
		txn = append(txn, ops.CreateOp(fmt.Sprintf("/q/dead/letter-%010d", i), data, ops.CreateOptions{}))
	}
	must.Get(c.Multi(t.Context(), txn))(t)

	return must.Get(openQueue(t, c, queue.Kazoo).Letters(t.Context(), nil))(t)
}

// waitingItems returns the data of the items in /q, in the order of their names.
func waitingItems(t *testing.T, c *ops.Conn) (items []string) {
	t.Helper()
	require.NoError(t, c.Sync(t.Context(), "/q"))
	for v, err := range c.Scan(t.Context(), "/q/entries", ops.ScanOptions{Data: true}) {
		require.NoError(t, err)
		if v.Depth > 0 {
			items = append(items, string(v.Data))
		}
	}
	return items
}

func TestReviveAllKeepsOrderAndLineMarks(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	q := openQueue(t, c, queue.Kazoo)
	items, lines := []string{"a", "b", "c", "d", "e"}, []string{"b", "c", "e"}

	n, err := q.ReviveAll(t.Context(), createLetters(t, c, items, lines...))
	require.NoError(t, err, "ReviveAll")
	assert.Equal(t, len(items), n, "number of revived letters")

	consumer := q.NewConsumer()
	for _, want := range items {
		item := claimNext(t, consumer)
		assert.Equal(t, slices.Contains(lines, want), must.Get(item.IsLine(t.Context()))(t), "IsLine of item %q", want)
		assert.Equal(t, want, complete(t, item), "next item")
	}
}

func TestReviveAllContinuesAfterMissingAndRepeatedLetters(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	items := numberedItems(105) // more than one batch
	letters := createLetters(t, c, items)
	require.NoError(t, c.Delete(t.Context(), "/q/dead/"+letters[102].Name, ops.Any))

	n, err := openQueue(t, c, queue.Kazoo).ReviveAll(t.Context(), append(letters, letters[101]))

	assert.EqualError(t, err, "delete /q/dead/letter-0000000102: no such znode\ndelete /q/dead/letter-0000000101: no such znode", "ReviveAll")
	assert.Equal(t, len(items)-1, n, "number of revived letters")
	assert.Equal(t, slices.Delete(items, 102, 103), waitingItems(t, c), "items in the queue")
}

func TestReviveAllRevivesEachLetterOnceDespiteConnectionLoss(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		cut          func(*wiretest.Proxy, wire.Op)
		firstDeleted bool // another client has deleted the first letter, which must not pass for an applied batch
	}{
		"lost reply":                      {cut: (*wiretest.Proxy).CutReply},
		"lost request":                    {cut: (*wiretest.Proxy).CutRequest},
		"lost request and deleted letter": {cut: (*wiretest.Proxy).CutRequest, firstDeleted: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			direct := dial(t, clustertest.Start(t, 1))
			want := numberedItems(3)
			letters := createLetters(t, direct, want)
			var wantErr error
			if c.firstDeleted {
				require.NoError(t, direct.Delete(t.Context(), "/q/dead/"+letters[0].Name, ops.Any))
				want, wantErr = want[1:], ops.ErrNoNode
			}

			proxy := wiretest.NewProxy(t, direct.Server())
			q := openQueue(t, dial(t, proxy.Addr), queue.Kazoo)
			c.cut(proxy, wire.OpMulti)
			n, err := q.ReviveAll(t.Context(), letters)

			assert.ErrorIs(t, err, wantErr, "ReviveAll")
			assert.Equal(t, len(want), n, "number of revived letters")
			assert.Equal(t, want, waitingItems(t, direct), "items in the queue")
		})
	}
}

func TestForgetAllContinuesAfterMissingLetter(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	letters := createLetters(t, c, numberedItems(4))
	require.NoError(t, c.Delete(t.Context(), "/q/dead/"+letters[1].Name, ops.Any))

	n, err := openQueue(t, c, queue.Kazoo).ForgetAll(t.Context(), letters[:3])

	assert.ErrorIs(t, err, ops.ErrNoNode, "ForgetAll")
	assert.Equal(t, 2, n, "number of deleted letters")
	assert.Equal(t, []string{letters[3].Name}, children(t, c, "/q/dead"), "remaining letters")
}
