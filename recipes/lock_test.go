package recipes_test

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// TestLockHasOneHolderAtATime checks mutual exclusion. Four sessions increment a counter non-atomically under the
// lock, and no update may be lost.
func TestLockHasOneHolderAtATime(t *testing.T) {
	t.Parallel()

	const contenders, rounds = 4, 10
	s := startEnsemble(t)
	c := dial(t, s)
	create(t, c, "/n", ops.CreateOptions{})
	_, err := c.Set(t.Context(), "/n", []byte("0"), ops.Any)
	require.NoError(t, err, "Set")

	var inside atomic.Int32
	var mu sync.Mutex
	var fences []int64
	var wg sync.WaitGroup
	for range contenders {
		c := dial(t, s)
		wg.Go(func() {
			for range rounds {
				h, err := recipes.Acquire(t.Context(), c, "/deep/er/lock", recipes.LockOptions{})
				if !assert.NoError(t, err, "Acquire") {
					return
				}
				assert.Equal(t, int32(1), inside.Add(1), "concurrent lock holders")
				mu.Lock()
				fences = append(fences, h.Fence())
				mu.Unlock()
				assert.NoError(t, increment(t.Context(), c), "incrementing the counter")
				inside.Add(-1)
				assert.NoError(t, h.Release(t.Context()), "Release")
			}
		})
	}
	wg.Wait()

	require.NoError(t, c.Sync(t.Context(), "/n")) // c's server may lag behind the last write
	data, _, err := c.Get(t.Context(), "/n")
	require.NoError(t, err)
	assert.Equal(t, strconv.Itoa(contenders*rounds), string(data), "final counter value")
	assert.IsNonDecreasing(t, fences, "fencing tokens")
	assert.Len(t, fences, contenders*rounds, "fencing tokens")
	assert.Empty(t, children(t, c, "/deep/er/lock"), "remaining znodes")
}

// increment adds 1 to the number in /n. It is not atomic, so the caller must hold the lock.
func increment(ctx context.Context, c *ops.Conn) error {
	if err := c.Sync(ctx, "/n"); err != nil {
		return err
	}

	d, _, err := c.Get(ctx, "/n")
	if err != nil {
		return err
	}
	n, err := strconv.Atoi(string(d))
	if err != nil {
		return err
	}

	_, err = c.Set(ctx, "/n", []byte(strconv.Itoa(n+1)), ops.Any)
	return err
}

var curatorLockName = regexp.MustCompile(`^/l/_c_[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}-lock-[0-9]{10}$`)

// TestAcquiredLockExposesItsZnodeAndFencingToken checks the accessors of Held, and the name, owner and data of the lock
// znode.
func TestAcquiredLockExposesItsZnodeAndFencingToken(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	h := acquire(t, c, "/l")
	data, stat, err := c.Get(t.Context(), h.Node())
	require.NoError(t, err, "Get")

	assert.Equal(t, "/l", h.Path(), "Path")
	assert.Regexp(t, curatorLockName, h.Node(), "Node")
	assert.Equal(t, stat.Czxid, h.Fence(), "Fence")
	assert.Equal(t, c.SessionID(), stat.EphemeralOwner, "owner of the lock znode")
	assert.Regexp(t, `^.+:[0-9]+$`, string(data), "default data of the lock znode")
	assert.NoError(t, h.Err(), "Err of a held lock")
	assert.True(t, h.Deadline().After(time.Now()), "Deadline() = %v, want a time in the future", h.Deadline())
	assert.False(t, h.Deadline().After(time.Now().Add(c.SessionTimeout())), "Deadline() = %v, want a time within the session timeout", h.Deadline())

	// Changing the znode's data must not cause the loss of the lock.
	for range 2 {
		_, err := c.Set(t.Context(), h.Node(), []byte("changed"), ops.Any)
		require.NoError(t, err, "Set")
	}

	release(t, h)
	release(t, h) // Release is idempotent
	select {
	case <-h.Lost():
		t.Errorf("Lost() was closed with %v, want it to stay open after Release", h.Err())
	default:
	}
	assert.Empty(t, children(t, c, "/l"), "remaining znodes")

	h, err = recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Data: []byte("me")})
	require.NoError(t, err, "Acquire")
	data, _, err = c.Get(t.Context(), h.Node())
	assert.NoError(t, err, "Get")
	assert.Equal(t, "me", string(data), "custom data of the lock znode")
	release(t, h)
}

// TestWaitersAcquireLockInArrivalOrder checks that waiters acquire the lock in sequence order. Each watches only its
// predecessor, so a release wakes a single waiter.
func TestWaitersAcquireLockInArrivalOrder(t *testing.T) {
	t.Parallel()

	const n = 10
	s := startEnsemble(t)
	holder := acquire(t, dial(t, s), "/l")

	var queue []*waiter
	var conns []*ops.Conn
	var traces []*listingCounter
	observer := dial(t, s)
	for i := range n {
		traces = append(traces, new(listingCounter))
		c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(s, ","), SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout, Trace: traces[i]})
		require.NoError(t, err, "Dial")
		t.Cleanup(func() { _ = c.Close() })
		conns = append(conns, c)
		queue = append(queue, startObservedWaiter(t, c, observer, "/l", i+2))
	}
	testwait.Until(t, "each waiter watches one znode", func() bool { return watchCount(t, s) == n })

	// Cancel a waiter in the middle, so that its successor must watch a different znode. Also close its session,
	// because its watch would otherwise stay on the server.
	queue[4].stop(errTest)
	<-queue[4].done
	assert.ErrorIs(t, queue[4].err, errTest, "canceled Acquire")
	assert.NoError(t, conns[4].Close(), "Close")
	queue, traces = slices.Delete(queue, 4, 5), slices.Delete(traces, 4, 5)
	testwait.Until(t, "the successor has moved its watch", func() bool { return watchCount(t, s) == n-1 })

	before := holder
	for i, w := range queue {
		for j, other := range queue[i:] {
			if !other.isWaiting() {
				t.Fatalf("Acquire of waiter %v returned %v, want it to wait for its turn", i+j, other.err)
			}
		}
		release(t, before)
		h := w.awaitHeld(t)
		assert.Greater(t, sequenceNumber(t, h), sequenceNumber(t, before), "sequence number of the next holder")
		assert.Greater(t, h.Fence(), before.Fence(), "fencing token of the next holder")
		testwait.Until(t, "one watch is gone", func() bool { return watchCount(t, s) == len(queue)-i-1 })
		before = h
	}
	release(t, before)

	for i, l := range traces {
		want := int32(2) // each waiter lists the children once when it joins the queue and once when it reaches the front
		if i == 4 {
			want++ // this waiter lists the children once more, because its predecessor was canceled
		}
		if got := l.Load(); got != want {
			t.Errorf("waiter %d has listed the queue %d times, want %d", i, got, want)
		}
	}
}

// listingCounter is an io.Writer that counts the getChildren requests in a connection's request log.
type listingCounter struct{ atomic.Int32 }

func (l *listingCounter) Write(b []byte) (int, error) {
	if strings.HasPrefix(string(b), wire.OpGetChildren2.String()+" ") {
		l.Add(1)
	}
	return len(b), nil
}

var errTest = errors.New("canceled by the test")

func sequenceNumber(t *testing.T, h *recipes.Held) int {
	t.Helper()
	n := must.Get(strconv.Atoi(h.Node()[strings.LastIndexByte(h.Node(), '-')+1:]))(t)
	return n
}
