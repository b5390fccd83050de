package holding

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// enqueue creates a lock znode for the named client, and returns its path. The znodes of one client share a UUID.
func enqueue(t *testing.T, conn *ops.Conn, dir, client, mark string) string {
	t.Helper()
	path := fmt.Sprintf("%s/%032x%s", dir, client, mark)
	opts := ops.CreateOptions{Ephemeral: true, Sequential: true, Parents: true}
	return must.Get(conn.Create(t.Context(), path, []byte(client), opts))(t)
}

// describe reads a position, and returns its text for --verbose, or "" if the session is not waiting.
func describe(t *testing.T, read positionReader) string {
	t.Helper()
	p, err := read(t.Context())
	require.NoError(t, err, "read the position")
	if !p.isWaiting() {
		return ""
	}
	return p.logText()
}

func TestLockPositionCountsClientsAhead(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	others, own := testzk.Dial(t, servers), testzk.Dial(t, servers)

	// A queue lists the client and the mark of each znode.
	for name, c := range map[string]struct{ queue, want string }{
		"missing":       {"", ""},
		"absent":        {"ann:-lock-", ""},
		"holder":        {"me:-lock- ann:-lock-", ""},
		"writers":       {"ann:-lock- bob:-lock- me:-lock- cid:-lock-", "/writers: 2nd in line behind ann"},
		"layouts":       {"ann:-lock- ann:__lock__ me:-lock- me:__lock__", "/layouts: 1st in line behind ann"},
		"readers":       {"ann:__READ__ me:__rlock__", ""},
		"behind-reader": {"ann:__READ__ me:__WRIT__", "/behind-reader: 1st in line behind ann"},
		"behind-writer": {"ann:__READ__ bob:__WRIT__ me:__READ__", "/behind-writer: 2nd in line behind ann"},
	} {
		path := "/" + name
		for znode := range strings.FieldsSeq(c.queue) {
			client, mark, _ := strings.Cut(znode, ":")
			conn := others
			if client == "me" {
				conn = own
			}
			enqueue(t, conn, path, client, mark)
		}
		require.NoError(t, own.Sync(t.Context(), "/"), "Sync")

		assert.Equal(t, c.want, describe(t, followLock(own, path)), "position in the queue %q", c.queue)
	}
}

func TestLockPositionFollowsChangesWithoutReadingTheWaiters(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	proxy := wiretest.NewProxy(t, servers)
	others, own := testzk.Dial(t, servers), testzk.Dial(t, proxy.Addr)

	ann := enqueue(t, others, "/l", "ann", "-lock-")
	enqueue(t, others, "/l", "bob", "-lock-")
	cid := enqueue(t, others, "/l", "cid", "-lock-")
	me := enqueue(t, own, "/l", "me", "-lock-")
	enqueue(t, others, "/l", "dan", "-lock-")
	read := followLock(own, "/l")
	require.Equal(t, "/l: 3rd in line behind ann", describe(t, read), "first position")

	proxy.Counts()
	assert.Equal(t, "/l: 3rd in line behind ann", describe(t, read), "unchanged position")
	assert.Equal(t, wiretest.Counts{wire.OpExists: 1}, proxy.Counts(), "requests without a change")

	require.NoError(t, others.DeleteSurely(t.Context(), cid), "delete a waiter")
	assert.Equal(t, "/l: 2nd in line behind ann", describe(t, read), "position after a waiter has left")
	assert.Equal(t, wiretest.Counts{wire.OpExists: 1, wire.OpGetChildren2: 1, wire.OpGetData: 1}, proxy.Counts(), "requests after a change")

	require.NoError(t, others.DeleteSurely(t.Context(), ann), "delete the holder")
	assert.Equal(t, "/l: 1st in line behind bob", describe(t, read), "position after the holder has left")

	require.NoError(t, own.DeleteSurely(t.Context(), me), "delete the session's znode")
	enqueue(t, own, "/l", "me", "-lock-")
	assert.Equal(t, "/l: 2nd in line behind bob", describe(t, read), "position after rejoining")
}

func TestLockPositionIsRereadAfterAFailedRead(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	proxy := wiretest.NewProxy(t, servers)
	own := testzk.Dial(t, proxy.Addr)
	enqueue(t, testzk.Dial(t, servers), "/l", "ann", "-lock-")
	enqueue(t, own, "/l", "me", "-lock-")
	read := followLock(own, "/l")

	proxy.Refuse(wire.OpGetChildren2, wire.CodeNoAuth)
	_, err := read(t.Context())
	require.ErrorIs(t, err, ops.ErrNoAuth, "refused read")

	assert.Equal(t, "/l: 1st in line behind ann", describe(t, read), "position in the unchanged queue")
}

func TestLockPositionSkipsAHolderThatLeavesDuringTheRead(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	proxy := wiretest.NewProxy(t, servers)
	others, own := testzk.Dial(t, servers), testzk.Dial(t, proxy.Addr)

	enqueue(t, others, "/l", "ann", "-lock-")
	enqueue(t, others, "/l", "bob", "-lock-")
	enqueue(t, own, "/l", "me", "-lock-")
	read := followLock(own, "/l")
	describe(t, read)

	enqueue(t, others, "/l", "cid", "-lock-")
	proxy.Refuse(wire.OpGetData, wire.CodeNoNode)
	assert.Contains(t, describe(t, read), "in line behind bob", "position")
}

func TestSemaphorePositionNamesTheOldestHolder(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	others, own := testzk.Dial(t, servers), testzk.Dial(t, servers)

	ann := enqueue(t, others, "/s/leases", "ann", "-lease-")
	bob := enqueue(t, others, "/s/leases", "bob", "-lease-")
	cid := enqueue(t, others, "/s/locks", "cid", "-lock-")
	enqueue(t, own, "/s/locks", "me", "-lock-")
	read := followSemaphore(own, "/s")
	assert.Equal(t, "/s: 2nd in line behind ann", describe(t, read), "first position")

	require.NoError(t, others.DeleteSurely(t.Context(), ann), "delete a holder")
	assert.Equal(t, "/s: 2nd in line behind bob", describe(t, read), "position after a holder has left")

	require.NoError(t, others.DeleteSurely(t.Context(), cid), "delete a waiter")
	assert.Equal(t, "/s: 1st in line behind bob", describe(t, read), "position after a waiter has left")

	enqueue(t, own, "/s/leases", "me", "-lease-")
	require.NoError(t, others.DeleteSurely(t.Context(), bob), "delete the last holder")
	assert.Empty(t, describe(t, read), "position of the only holder")
}
