//go:build unix

package queue_test

import (
	"context"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// startWorkers starts a worker on the queue /q for each script. It returns a counter that is incremented whenever a
// worker reports that it is backing off after failures.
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
		q := openQueue(t, c, queue.Kazoo)
		wg.Go(func() {
			err := q.Work(ctx, runner.Command{Argv: []string{"sh", "-c", script}, NoGuard: true}, queue.WorkOptions{
				Tries: tries, Pause: time.Millisecond, OnMessage: func(line string) {
					if strings.Contains(line, "this worker backs off") {
						backedOff.Add(1)
					}
				},
			})
			assert.ErrorIs(t, err, context.Canceled, "Work")
		})
	}
	t.Cleanup(func() { cancel(); wg.Wait() })

	testwait.Until(t, "all workers have joined", func() bool {
		stat, _, _ := c.Exists(t.Context(), "/q/workers")
		return int(stat.NumChildren) == len(scripts)
	})
	return &backedOff
}

func TestWorkerThatAlwaysFailsBacksOffWithoutDeadLetteringItems(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := startEnsemble(t)
	c := dial(t, servers)
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "creates the queue")
	complete(t, claimNext(t, q.NewConsumer()))

	backedOff := startWorkers(t, servers, 2, "exit 1", "sleep 0.1")
	push(t, q, queue.PushOptions{}, strings.Fields(strings.Repeat("x ", 12))...)
	testwait.Until(t, "the queue is empty", func() bool { return len(clustertest.Children(t, c, "/q/entries")) == 0 })

	letters, err := q.Letters(t.Context(), nil)
	require.NoError(t, err, "Letters")
	require.Empty(t, letters, "dead letters")
	testwait.Until(t, "one worker backs off", func() bool { return backedOff.Load() == 1 })
}

// With three workers and a limit of six attempts, only the first retry may break the rotation.
func TestWorkersTakeTurnsRetryingAFailedItem(t *testing.T) {
	t.Parallel()

	servers, log := startEnsemble(t), newLog(t)
	c := dial(t, servers)
	q := openQueue(t, c, queue.Kazoo)
	push(t, q, queue.PushOptions{}, "creates the queue")
	complete(t, claimNext(t, q.NewConsumer()))

	startWorkers(t, servers, 6, "printf a >>"+log+"; exit 1", "printf b >>"+log+"; exit 1", "printf c >>"+log+"; exit 1")
	push(t, q, queue.PushOptions{}, "x")
	testwait.Until(t, "the queue is empty", func() bool { return len(clustertest.Children(t, c, "/q/entries")) == 0 })

	got, _ := os.ReadFile(log)
	require.Len(t, got, 6, "attempts, one letter per worker")
	if got[0] == got[1] {
		got = got[1:]
	}
	assert.ElementsMatch(t, []byte("abc"), got[:3], "workers of the first round in %q", got)
	assert.Equal(t, string(got[:len(got)-3]), string(got[3:]), "both rounds must use the workers in the same order")
}

func TestWorkerDoesNotCountBrokenStdoutPipeAsFailedAttempt(t *testing.T) {
	t.Parallel()

	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")

	r, w, err := os.Pipe()
	require.NoError(t, err, "Pipe")
	defer w.Close()
	r.Close()

	err = q.Work(t.Context(), runner.Command{Argv: []string{"yes"}, Stdout: w}, queue.WorkOptions{Tries: 1, UntilEmpty: true})
	require.ErrorIs(t, err, syscall.EPIPE, "Work")

	i := claimNext(t, q.NewConsumer())
	assert.Equal(t, 1, i.Try, "attempt number")
}

// A worker locks a queue item while processing it. The worker must release that lock even when it exits with an error.
func TestWorkerExitsIfFailedItemIsTooLargeForDeadLetterQueue(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	q := openQueue(t, c, queue.Kazoo)
	tooLargeForALetter := make([]byte, 1048400)
	_, err := c.Create(t.Context(), "/q/entries/entry-100-0000000000", tooLargeForALetter, ops.CreateOptions{Parents: true})
	require.NoError(t, err, "Create")

	err = q.Work(t.Context(), runner.Command{Argv: []string{"sh", "-c", "exit 65"}}, queue.WorkOptions{UntilEmpty: true})
	assert.ErrorIs(t, err, ops.ErrTooLarge, "Work")
	assert.Empty(t, clustertest.Children(t, c, "/q/taken"), "remaining claims")
}
