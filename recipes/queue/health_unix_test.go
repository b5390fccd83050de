//go:build unix

package queue_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// startWorkers starts a worker on /q for each script. The result counts the workers that have backed off.
func startWorkers(t *testing.T, servers string, tries int, scripts ...string) *atomic.Int32 {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var (
		wg        sync.WaitGroup
		backedOff atomic.Int32
		c         *ops.Conn
	)
	for _, script := range scripts {
		c = dial(t, servers)
		q := open(t, c, queue.Kazoo)
		wg.Go(func() {
			err := q.Work(ctx, runner.Command{Argv: []string{"sh", "-c", script}, NoGuard: true}, queue.WorkOptions{
				Tries: tries, Pause: time.Millisecond, OnMessage: func(line string) {
					if strings.Contains(line, "this worker backs off") {
						backedOff.Add(1)
					}
				},
			})
			if !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		})
	}
	t.Cleanup(func() { cancel(); wg.Wait() })
	clustertest.Until(t, "all have joined", func() bool {
		stat, _, _ := c.Exists(t.Context(), "/q/workers")
		return int(stat.NumChildren) == len(scripts)
	})
	return &backedOff
}

func TestBrokenWorkerBuriesNoItemAndBacksOff(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := servers(t)
	c := dial(t, servers)
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "creates the queue")
	done(t, next(t, q.NewConsumer()))
	backedOff := startWorkers(t, servers, 2, "exit 1", "sleep 0.1")
	push(t, q, queue.PushOptions{}, strings.Fields(strings.Repeat("x ", 12))...)
	clustertest.Until(t, "the queue is empty", func() bool { return len(clustertest.Children(t, c, "/q/entries")) == 0 })
	if letters, err := q.Letters(t.Context(), nil); err != nil || len(letters) > 0 {
		t.Fatalf("%+v, %v", letters, err)
	}
	clustertest.Until(t, "one worker backs off", func() bool { return backedOff.Load() == 1 })
}

func TestItemThatFailsEverywhereGoesRoundAndIsGivenUp(t *testing.T) {
	t.Parallel()
	servers, log := servers(t), newLog(t)
	c := dial(t, servers)
	q := open(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "creates the queue")
	done(t, next(t, q.NewConsumer()))
	startWorkers(t, servers, 6, "printf a >>"+log+"; exit 1", "printf b >>"+log+"; exit 1", "printf c >>"+log+"; exit 1")
	push(t, q, queue.PushOptions{}, "x")
	clustertest.Until(t, "the queue is empty", func() bool { return len(clustertest.Children(t, c, "/q/entries")) == 0 })
	if got, _ := os.ReadFile(log); len(got) != 6 || string(got[:3]) != string(got[3:]) || strings.Count(string(got), "a") != 2 {
		t.Errorf("the tries went to %s", got)
	}
}

func TestOutputWithoutAReaderCostsNoTry(t *testing.T) {
	t.Parallel()
	q := open(t, dial(t, servers(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	r.Close()
	err = q.Work(t.Context(), runner.Command{Argv: []string{"yes"}, Stdout: w}, queue.WorkOptions{Tries: 1, Drain: true})
	if !errors.Is(err, syscall.EPIPE) {
		t.Fatalf("the worker has ended with %v", err)
	}
	if i := next(t, q.NewConsumer()); i.Try != 1 {
		t.Errorf("the next try is number %d", i.Try)
	}
}

func TestWorkerThatCannotFinishAnItemEndsAndDropsItsClaim(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	q := open(t, c, queue.Kazoo)
	tooLargeForALetter := make([]byte, 1048400)
	if _, err := c.Create(t.Context(), "/q/entries/entry-100-0000000000", tooLargeForALetter, ops.CreateOptions{Parents: true}); err != nil {
		t.Fatal(err)
	}
	err := q.Work(t.Context(), runner.Command{Argv: []string{"sh", "-c", "exit 65"}}, queue.WorkOptions{Drain: true})
	if claims := clustertest.Children(t, c, "/q/taken"); !errors.Is(err, ops.ErrTooLarge) || len(claims) > 0 {
		t.Errorf("%v, with the claims %q", err, claims)
	}
}
