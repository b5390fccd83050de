package queue_test

import (
	"context"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The tests in this file cover bugs that have occurred in other ZooKeeper queue implementations.

func TestConsumerSkipsItemCompletedByAnotherConsumer(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, other := dial(t, s), dial(t, s)
	a, b := openQueue(t, c, queue.Kazoo).NewConsumer(), openQueue(t, other, queue.Kazoo).NewConsumer()
	push(t, openQueue(t, c, queue.Kazoo), queue.PushOptions{}, "1", "2", "3")

	assert.Equal(t, "1", complete(t, claimNext(t, a)), "first item")

	// Call Sync so that the second consumer sees that item 1 is deleted. A consumer that fails to take an item picks
	// the next one at random to reduce contention, which would make this test flaky.
	require.NoError(t, other.Sync(t.Context(), "/q"))
	assert.Equal(t, "2", complete(t, claimNext(t, b)), "second item")
	assert.Equal(t, "3", complete(t, claimNext(t, a)), "third item") // consumer a must skip item 2, which is still in its cached list
	assertNothingToClaim(t, a)
	assert.Empty(t, children(t, c, "/q/taken"), "remaining znodes")
}

func TestMarkingItemDoneFailsAfterSessionExpiry(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, d := dial(t, s), dial(t, s)
	q := openQueue(t, d, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	first := claimNext(t, openQueue(t, c, queue.Kazoo).NewConsumer())

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	require.NoError(t, c.SessionHandle().End(ctx))
	second := claimNext(t, q.NewConsumer())

	err := first.Done(ctx)
	assert.Error(t, err, "Done on the expired session")
	assert.NotErrorIs(t, err, queue.ErrBad, "Done on the expired session")
	assert.Equal(t, 2, second.Try, "attempt number of the redelivered item")
	assert.Equal(t, "x", complete(t, second), "data of the redelivered item")
}

func TestQueueWorkersResumeAfterSessionExpiresDuringOutage(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	if !runner.Supported() {
		t.Skip("this platform cannot run commands")
	}
	t.Parallel()

	cluster, s := clustertest.Cluster(t, 3)
	q := openQueue(t, dial(t, s), queue.Kazoo)
	push(t, q, queue.PushOptions{}, numberedItems(6)...)

	log := newLog(t)
	dialing := func(ctx context.Context) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(s, ","), SessionTimeout: time.Millisecond, ConnectTimeout: testwait.Timeout})
	}
	lost := make(chan struct{})
	once := sync.OnceFunc(func() { close(lost) })
	ended := make(chan error, 1)
	ctx := t.Context()
	go func() {
		ended <- queue.Serve(ctx, dialing, queue.Place{Path: "/q"}, runner.Command{
			Argv: []string{"sh", "-c", `echo "begun $ZOOCTL_ITEM" >> ` + log + `; test -e ` + log + `.go || exec sleep 1000`},
		}, queue.WorkOptions{Jobs: 2, UntilEmpty: true, Tries: 100, OnMessage: func(s string) {
			t.Log(s)
			if strings.HasPrefix(s, "the session was lost") {
				once()
			}
		}})
	}()
	testwait.Until(t, "two items have been started", func() bool { return len(readLog(t, log)) >= 2 })

	_, err := cluster.Kill(ctx, []string{"all"})
	require.NoError(t, err, "Kill")
	select {
	case <-lost:
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the worker reports its lost session")
	}

	require.NoError(t, os.WriteFile(log+".go", nil, 0o600))
	_, err = cluster.Start(ctx, []string{"all"})
	require.NoError(t, err, "Start")
	select {
	case err := <-ended:
		assert.NoError(t, err, "Serve")
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the worker has drained the queue")
	}
	assert.Len(t, readLog(t, log), 6, "started items")
}

func TestRetriedItemKeepsItsZnodeName(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")

	k := q.NewConsumer()
	var name string
	n := testzk.EnvInt(t, "QUEUE_RETRIES", 100)
	for try := 1; try <= n; try++ {
		i := claimNext(t, k)
		if name != "" {
			require.Equal(t, name, i.Name, "znode name in attempt %d", try)
		}
		require.Equal(t, try, i.Try, "attempt number")
		name = i.Name
		require.NoError(t, i.Retry(t.Context(), time.Duration(try%2)*time.Microsecond))
	}
	t.Logf("%d tries of %s", n, name)
}

func TestRepeatedWaitsLeakNoWatchesGoroutinesOrMemory(t *testing.T) {
	s := startEnsemble(t)
	q := openQueue(t, dial(t, s), queue.Kazoo)
	mine := openQueue(t, dial(t, s), queue.Kazoo)
	k := mine.NewConsumer()

	pops := func(n int) {
		for i := range n {
			if i%10 == 0 {
				k.Close()
				k = mine.NewConsumer()
			}
			got := make(chan error, 1)
			ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
			go func() {
				item, err := k.Next(ctx, false)
				if err == nil {
					err = item.Done(ctx)
				}
				got <- err
			}()
			push(t, q, queue.PushOptions{}, "x")
			require.NoError(t, <-got, "Next and Done")
			cancel()
		}
	}

	pops(20)
	watches, goroutines, bytes := testzk.Watches(t, s), runtime.NumGoroutine(), heapSize()

	n := testzk.EnvInt(t, "QUEUE_POPS", 60)
	pops(n)
	t.Logf("%d pops: watches %d, then %d; goroutines %d, then %d; heap %d kB, then %d kB",
		n, watches, testzk.Watches(t, s), goroutines, runtime.NumGoroutine(), bytes>>10, heapSize()>>10)
	assert.LessOrEqual(t, testzk.Watches(t, s), watches+20, "watches after %v pops", n)
	assert.LessOrEqual(t, runtime.NumGoroutine(), goroutines+50, "goroutines after %v pops", n)
	if clustertest.Engine() != "embedded" { // embedded servers would add to this process's heap
		assert.LessOrEqual(t, heapSize(), bytes+16<<20, "heap size after %d pops", n)
	}
}

func heapSize() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func TestOnePushWakesOneConsumer(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	complete(t, claimNext(t, q.NewConsumer())) // the queue now exists and is empty

	const waiting = 5
	got := make(chan error, waiting)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	watches := testzk.Watches(t, s)
	for n := 1; n <= waiting; n++ {
		k := openQueue(t, dial(t, s), queue.Kazoo).NewConsumer()
		go func() {
			i, err := k.Next(ctx, false)
			if err == nil {
				err = i.Done(ctx)
			}
			got <- err
		}()
		// The first waiting consumer watches the queue. Each later consumer watches the znodes of up to three consumers
		// ahead of it.
		watches += max(1, min(n-1, 3))
		testwait.Until(t, "the new consumer is waiting", func() bool { return len(children(t, c, "/q/idle")) == n && testzk.Watches(t, s) == watches })
	}

	for left := waiting - 1; left >= 0; left-- {
		push(t, q, queue.PushOptions{}, "x")
		assert.NoError(t, <-got, "Next and Done")
		testwait.Until(t, "the remaining consumers are waiting", func() bool { return len(children(t, c, "/q/idle")) == left })
		if len(got) > 0 {
			t.Errorf("a second consumer returned with %v, want one per push", <-got)
		}
	}
}

func TestConsumerWaitsForAQueueWithoutCreatingIt(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	k := openQueue(t, dial(t, s), queue.Kazoo).NewConsumer()
	assertNothingToClaim(t, k)

	short, stop := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer stop()
	_, err := k.Next(short, false)
	assert.ErrorIs(t, err, context.DeadlineExceeded, "Next on a missing queue")

	_, exists, err := c.Exists(t.Context(), "/q")
	assert.False(t, exists, "a waiting consumer must not create the queue")
	assert.NoError(t, err, "Exists")

	got := make(chan error, 1)
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	go func() {
		_, err := k.Next(ctx, false)
		got <- err
	}()

	push(t, openQueue(t, c, queue.Kazoo), queue.PushOptions{}, "x")
	assert.NoError(t, <-got, "Next after the first push")
}

// A consumer that is killed while it waits must not block the consumers that are queued behind it.
func TestKilledIdleConsumerDoesNotBlockOthers(t *testing.T) {
	testkind.Unix(t, "the watchdog")
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	complete(t, claimNext(t, q.NewConsumer())) // the queue now exists and is empty

	dead := startConsumer(t, s, newLog(t))
	testwait.Until(t, "the first consumer is waiting", func() bool { return len(children(t, c, "/q/idle")) == 1 })

	behind := openQueue(t, dial(t, s), queue.Kazoo).NewConsumer()
	got := make(chan error, 1)
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	go func() {
		_, err := behind.Next(ctx, false)
		got <- err
	}()
	testwait.Until(t, "both consumers are waiting", func() bool { return len(children(t, c, "/q/idle")) == 2 })

	dead.kill()
	push(t, q, queue.PushOptions{}, "x")
	assert.NoError(t, <-got, "Next of the surviving consumer")
}

// A worker can be configured to terminate its command when the connection is interrupted. If the session survives the
// interruption, the worker must unlock the item so that the item is redelivered.
func TestItemIsRedeliveredIfBriefOutageInterruptsItsWorker(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	if !runner.Supported() {
		t.Skip("this platform cannot run commands")
	}
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	push(t, openQueue(t, dial(t, server), queue.Kazoo), queue.PushOptions{}, "x")

	proxy, log := wiretest.NewProxy(t, server), newLog(t)
	dialing := func(ctx context.Context) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: []string{proxy.Addr}, SessionTimeout: 6 * time.Second, ConnectTimeout: testwait.Timeout})
	}
	var hold sync.Once // keeps the test from blocking replies if, on a slow machine, the command has already been terminated
	cmd := runner.Command{
		Argv:      []string{"sh", "-c", `test -e ` + log + `.again && exit; touch ` + log + `.again; echo begun x >> ` + log + `; exec sleep 1000`},
		OnSuspend: runner.SuspendTerm, Grace: time.Millisecond,
		Notify: func(e runner.Event) {
			if e.Event == runner.EventLost {
				hold.Do(func() {})
				proxy.Release()
			}
		},
	}

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	ended := make(chan error, 1)
	go func() { // this goroutine exits when ctx is canceled
		ended <- queue.Serve(ctx, dialing, queue.Place{Path: "/q"}, cmd, queue.WorkOptions{UntilEmpty: true, Tries: 100})
	}()
	testwait.Until(t, "the command runs", func() bool { return len(readLog(t, log)) == 1 })

	hold.Do(proxy.Hold)
	assert.NoError(t, <-ended, "Serve")
}
