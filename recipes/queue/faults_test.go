package queue_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The tests in this file are about faults that queues of other clients have had.

func TestItemThatIsDoneSinceTheListWasReadIsSkipped(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, other := dial(t, s), dial(t, s)
	a, b := open(t, c, queue.Kazoo).NewConsumer(), open(t, other, queue.Kazoo).NewConsumer()
	push(t, open(t, c, queue.Kazoo), queue.PushOptions{}, "1", "2", "3")
	if got := done(t, next(t, a)); got != "1" {
		t.Errorf("first: %s", got)
	}
	// A server that lags still lists 1 as free. After that collision, b would choose its item at random.
	if err := other.Sync(t.Context(), "/q"); err != nil {
		t.Fatal(err)
	}
	if got := done(t, next(t, b)); got != "2" {
		t.Errorf("second: %s", got)
	}
	if got := done(t, next(t, a)); got != "3" { // its list still has 2
		t.Errorf("third: %s", got)
	}
	isEmpty(t, a)
	if left := children(t, c, "/q/taken"); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

func TestConsumerWithoutSessionCannotFinishItsItem(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, d := dial(t, s), dial(t, s)
	q := open(t, d, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	first := next(t, open(t, c, queue.Kazoo).NewConsumer())
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := c.SessionHandle().End(ctx); err != nil {
		t.Fatal(err)
	}
	second := next(t, q.NewConsumer())
	if err := first.Done(ctx); err == nil || errors.Is(err, queue.ErrBad) {
		t.Errorf("the first: %v", err)
	}
	if second.Try != 2 || done(t, second) != "x" {
		t.Errorf("%+v", second)
	}
}

func TestWorkersContinueAfterAnOutageThatEndsTheirSession(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	if !runner.Supported() {
		t.Skip("no commands here")
	}
	t.Parallel()
	cluster, s := clustertest.Cluster(t, 3)
	q := open(t, dial(t, s), queue.Kazoo)
	push(t, q, queue.PushOptions{}, numbered(6)...)
	log := newLog(t)
	dialing := func(ctx context.Context) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(s, ","), SessionTimeout: time.Millisecond})
	}
	lost := make(chan struct{})
	once := sync.OnceFunc(func() { close(lost) })
	ended := make(chan error, 1)
	ctx := t.Context()
	go func() {
		ended <- queue.Serve(ctx, dialing, queue.Place{Path: "/q"}, runner.Command{
			Argv: []string{"sh", "-c", `echo "begun $ZOOCTL_ITEM" >> ` + log + `; test -e ` + log + `.go || exec sleep 1000`},
		}, queue.WorkOptions{Jobs: 2, Drain: true, Tries: 100, OnMessage: func(s string) {
			t.Log(s)
			if strings.HasPrefix(s, "the session was lost") {
				once()
			}
		}})
	}()
	until(t, "two are worked on", func() bool { return len(readLog(t, log)) == 2 })
	if _, err := cluster.Kill(ctx, []string{"all"}); err != nil {
		t.Fatal(err)
	}
	select {
	case <-lost:
	case <-time.After(patience):
		t.Fatal("the worker does not notice that its session is lost")
	}
	if err := os.WriteFile(log+".go", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.Start(ctx, []string{"all"}); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(patience):
		t.Fatal("the queue is not finished")
	}
	if got := readLog(t, log); len(got) != 6 {
		t.Errorf("%v", got)
	}
}

func TestItemKeepsItsNameWhenItIsTriedAgain(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	q := open(t, dial(t, servers(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	k := q.NewConsumer()
	var name string
	n := clustertest.EnvInt(t, "QUEUE_RETRIES", 100)
	for try := 1; try <= n; try++ {
		i := next(t, k)
		if (name != "" && i.Name != name) || i.Try != try {
			t.Fatalf("%s, try %d; want %s, try %d", i.Name, i.Try, name, try)
		}
		name = i.Name
		if err := i.Retry(t.Context(), time.Duration(try%2)*time.Microsecond); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d tries of %s", n, name)
}

func TestWaitingAgainAndAgainLeavesNoWatchesGoroutinesOrMemory(t *testing.T) {
	s := servers(t)
	q := open(t, dial(t, s), queue.Kazoo)
	mine := open(t, dial(t, s), queue.Kazoo)
	k := mine.NewConsumer()
	pops := func(n int) {
		for i := range n {
			if i%10 == 0 {
				k.Close()
				k = mine.NewConsumer()
			}
			got := make(chan string, 1)
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			go func() {
				item, err := k.Next(ctx, false)
				if err == nil {
					err = item.Done(ctx)
				}
				got <- fmt.Sprint(err)
			}()
			push(t, q, queue.PushOptions{}, "x")
			if err := <-got; err != "<nil>" {
				t.Fatal(err)
			}
			cancel()
		}
	}
	pops(20)
	watches, goroutines, bytes := watchCount(t, s), runtime.NumGoroutine(), heap()
	n := clustertest.EnvInt(t, "QUEUE_POPS", 60)
	pops(n)
	t.Logf("%d pops: watches %d, then %d; goroutines %d, then %d; heap %d kB, then %d kB",
		n, watches, watchCount(t, s), goroutines, runtime.NumGoroutine(), bytes>>10, heap()>>10)
	if now := watchCount(t, s); now > watches+20 {
		t.Errorf("%d watches, then %d", watches, now)
	}
	if now := runtime.NumGoroutine(); now > goroutines+50 {
		t.Errorf("%d goroutines, then %d", goroutines, now)
	}
	if now := heap(); clustertest.Engine() != "embedded" && now > bytes+16<<20 { // embedded servers live in this process
		t.Errorf("%d bytes, then %d", bytes, now)
	}
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// watchCount returns the number of watches on all servers.
func watchCount(t *testing.T, servers string) (sum int) {
	t.Helper()
	for addr := range strings.SplitSeq(servers, ",") {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		_ = nc.SetDeadline(time.Now().Add(patience))
		_, _ = io.WriteString(nc, "mntr")
		b, err := io.ReadAll(nc)
		_ = nc.Close()
		_, rest, ok := strings.Cut(string(b), "zk_watch_count\t")
		var n int
		if _, bad := fmt.Sscan(rest, &n); !ok || bad != nil {
			t.Fatalf("no zk_watch_count: %v %v", err, bad)
		}
		sum += n
	}
	return sum
}

func TestOnePushWakesOneConsumer(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	done(t, next(t, q.NewConsumer())) // there is a queue, and it is empty
	const waiting = 5
	got := make(chan string, waiting)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	watches := watchCount(t, s)
	for n := 1; n <= waiting; n++ {
		k := open(t, dial(t, s), queue.Kazoo).NewConsumer()
		go func() {
			i, err := k.Next(ctx, false)
			if err == nil {
				err = i.Done(ctx)
			}
			got <- fmt.Sprint(err)
		}()
		// The first consumer watches the queue. Each of the others watches up to three predecessors.
		watches += max(1, min(n-1, 3))
		until(t, "it waits", func() bool { return len(children(t, c, "/q/idle")) == n && watchCount(t, s) == watches })
	}
	for left := waiting - 1; left >= 0; left-- {
		push(t, q, queue.PushOptions{}, "x")
		if err := <-got; err != "<nil>" {
			t.Error(err)
		}
		until(t, "the others wait", func() bool { return len(children(t, c, "/q/idle")) == left })
		if len(got) > 0 {
			t.Errorf("another has woken: %s", <-got)
		}
	}
}

func TestConsumerWaitsForAQueueWithoutCreatingIt(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	k := open(t, dial(t, s), queue.Kazoo).NewConsumer()
	isEmpty(t, k)
	short, stop := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer stop()
	if _, err := k.Next(short, false); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("took something, or did not wait: %v", err)
	}
	if _, there, err := c.Exists(t.Context(), "/q"); there || err != nil {
		t.Errorf("the waiting consumer has created the queue: %v %v", there, err)
	}
	got := make(chan error, 1)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	go func() {
		_, err := k.Next(ctx, false)
		got <- err
	}()
	push(t, open(t, c, queue.Kazoo), queue.PushOptions{}, "x")
	if err := <-got; err != nil {
		t.Error(err)
	}
}

// The session timeout is longer than the patience of the test: see sessionTimeout.
func TestConsumerBehindAKilledOneGetsTheNextItem(t *testing.T) {
	testkind.Unix(t, "the watchdog")
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	done(t, next(t, q.NewConsumer())) // there is a queue, and it is empty
	dead := startConsumer(t, s, newLog(t))
	until(t, "it waits", func() bool { return len(children(t, c, "/q/idle")) == 1 })
	behind := open(t, dial(t, s), queue.Kazoo).NewConsumer()
	got := make(chan error, 1)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	go func() {
		_, err := behind.Next(ctx, false)
		got <- err
	}()
	until(t, "the other waits", func() bool { return len(children(t, c, "/q/idle")) == 2 })
	dead.kill()
	push(t, q, queue.PushOptions{}, "x")
	if err := <-got; err != nil {
		t.Error(err)
	}
}

// The runner can end a command for a session that then recovers: with SuspendTerm, or if the worker was stalled.
func TestItemIsGivenBackIfItsCommandWasEndedForASessionThatSurvives(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	if !runner.Supported() {
		t.Skip("no commands here")
	}
	t.Parallel()
	server := clustertest.First(clustertest.Start(t, 1))
	push(t, open(t, dial(t, server), queue.Kazoo), queue.PushOptions{}, "x")
	proxy, log := wiretest.NewProxy(t, server), newLog(t)
	dialing := func(ctx context.Context) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: []string{proxy.Addr}, SessionTimeout: 6 * time.Second, ConnectTimeout: patience})
	}
	var hold sync.Once // on a stalled machine, the command may be ended before that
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
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	ended := make(chan error, 1)
	go func() { // ends with ctx
		ended <- queue.Serve(ctx, dialing, queue.Place{Path: "/q"}, cmd, queue.WorkOptions{Drain: true, Tries: 100})
	}()
	until(t, "the command runs", func() bool { return len(readLog(t, log)) == 1 })
	hold.Do(proxy.Hold)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
