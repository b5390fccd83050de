package recipes_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// assertRequests checks the requests that p has seen since its counts were last reset. It ignores extra multi
// requests, because a lock holder sends those periodically as heartbeats.
func assertRequests(t *testing.T, what string, p *wiretest.Proxy, want wiretest.Counts) {
	t.Helper()
	got := p.Counts()
	if want[wire.OpMulti] > 0 {
		delete(got, wire.OpExists) // ZooKeeper 3.8 omits the stat from a multi reply, which costs an extra exists request
	}
	if want[wire.OpMulti] > 0 {
		got[wire.OpMulti] = min(got[wire.OpMulti], want[wire.OpMulti])
	} else {
		delete(got, wire.OpMulti)
	}
	assert.Equal(t, want, got, "requests for %v", what)
}

func TestLockOperationsSendNoUnnecessaryRequests(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	other := dial(t, s)
	for _, path := range []string{"/l", "/a", "/b"} {
		create(t, other, path, ops.CreateOptions{})
	}
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	// To acquire a free lock, the client pipelines three requests: multi (to create the lock znodes), getChildren2 and
	// getACL.
	p.Hold()
	w := startObservedWaiter(t, c, other, "/l", 1)
	testwait.Until(t, "all three requests are in flight", func() bool { return len(p.Peek()) == 3 })
	p.Release()
	h := w.awaitHeld(t)
	assertRequests(t, "a free lock", p, wiretest.Counts{wire.OpMulti: 1, wire.OpGetACL: 1, wire.OpGetChildren2: 1})
	release(t, h)
	assertRequests(t, "a release", p, wiretest.Counts{wire.OpMulti: 1})

	// Count the requests that are sent while another client holds the lock.
	h = acquire(t, other, "/l")
	_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
	assert.ErrorIs(t, err, recipes.ErrBusy, "Acquire")
	assertRequests(t, "a failed non-blocking attempt", p, wiretest.Counts{wire.OpSync: 1, wire.OpGetChildren2: 1})

	waitBegan := time.Now()
	next := startObservedWaiter(t, c, other, "/l", 2)
	testwait.Until(t, "the waiter sets its watch", func() bool { return p.Peek()[wire.OpGetData] > 0 })
	assertRequests(t, "a waiter", p, wiretest.Counts{wire.OpMulti: 1, wire.OpGetACL: 1, wire.OpGetChildren2: 1, wire.OpGetData: 1})

	release(t, h)
	h = next.awaitHeld(t)
	want := wiretest.Counts{wire.OpGetChildren2: 1}
	// A waiter checks its own znode once per heartbeat interval, and the wait can take that long on a busy machine.
	intervals := int(time.Since(waitBegan) / leasetime.Budget{Timeout: c.SessionTimeout()}.HeartbeatInterval())
	if checks := min(p.Peek()[wire.OpExists], intervals); checks > 0 {
		want[wire.OpExists] = checks
	}
	assertRequests(t, "a waiter that acquires the lock", p, want)

	release(t, h)
	p.Counts()

	// AcquireAll must create the znodes for all three locks in one transaction. The layout recipes.Both makes each lock
	// compatible with Curator and kazoo, and must not cost an extra transaction.
	h = must.Get(recipes.AcquireAll(t.Context(), c, []string{"/b", "/a", "/l"}, recipes.LockOptions{Layout: recipes.Both}))(t)
	assertRequests(t, "three locks", p, wiretest.Counts{wire.OpMulti: 1, wire.OpGetACL: 3, wire.OpGetChildren2: 3})
	release(t, h)
	assertRequests(t, "the release of three locks", p, wiretest.Counts{wire.OpMulti: 1})
}

// TestAcquireCreatesMissingParentsAsContainerZnodes checks that a lock creates its missing parents as container
// znodes, which the servers delete after the release.
func TestAcquireCreatesMissingParentsAsContainerZnodes(t *testing.T) {
	t.Parallel()
	s := startEnsemble(t)
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)
	release(t, acquire(t, c, "/a/b/l"))
	if clustertest.Engine() == "embedded" { // Apache ZooKeeper deletes empty containers only once a minute
		testwait.Until(t, "the servers delete the empty containers", func() bool {
			_, ok, err := c.Exists(t.Context(), "/a")
			return !ok && err == nil
		})
	}
}

// TestAcquireSucceedsOnServersThatLackContainerZnodes checks the fallback for servers before ZooKeeper 3.5, which
// reject transactions that contain createContainer or create2.
func TestAcquireSucceedsOnServersThatLackContainerZnodes(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	for i, refusal := range []wire.Code{wire.CodeUnimplemented, wire.CodeMarshallingError} {
		for _, paths := range [][]string{{"/one"}, {"/two", "/three/below"}} {
			for j := range paths {
				paths[j] = fmt.Sprintf("/old%d%s", i, paths[j])
			}

			p.Refuse(wire.OpMulti, refusal)
			h, err := recipes.AcquireAll(t.Context(), c, paths, recipes.LockOptions{})
			require.NoError(t, err, "AcquireAll(%v)", paths)
			for _, path := range paths {
				assert.Len(t, queuedNodes(t, c, path), 1, "clients queued at %v", path)
			}
			release(t, h)
		}
	}
}
