//go:build unix

package queue_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// This test kills and pauses consumers and servers while items are pushed and processed. Every item must reach a
// consumer, and no item may be marked as done twice. A few items may be missing from the log of completed items,
// because a fault can interrupt a consumer before it logs its success. $QUEUE_ITEMS sets the number of items.
func TestNoItemIsLostWhenConsumersAndServersFail(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	cluster, servers := clustertest.Cluster(t, 3)
	n, seed := testzk.EnvInt(t, "QUEUE_ITEMS", 60), testzk.EnvInt(t, "QUEUE_SEED", 1)
	h := &faultInjector{t: t, cluster: cluster, servers: servers, log: newLog(t), rng: rand.New(rand.NewPCG(uint64(seed), 0))}
	for range 4 {
		h.consumers = append(h.consumers, startConsumer(t, servers, h.log))
	}

	const perFault = 10
	items := numberedItems(n)
	for i := 0; i < n; i += perFault {
		var wg sync.WaitGroup
		wg.Go(func() { pushAll(t, servers, items[i:min(i+perFault, n)]) })
		h.injectRandom()
		wg.Wait()
	}

	q := openQueue(t, dial(t, servers), queue.Kazoo)
	testwait.Until(t, "the queue is empty", func() bool {
		c, err := q.Count(t.Context())
		return err == nil && c.Items == 0
	})
	for _, p := range h.consumers { // stop the writers before reading the log
		p.kill()
	}

	again, unconfirmed := 0, 0
	for _, item := range items {
		r := readLog(t, h.log)[item]
		assert.NotZero(t, r["begun"], "number of times that item %v was started", item)
		assert.LessOrEqual(t, r["done"], 1, "successful Done calls for item %v", item)
		if r["done"] == 0 {
			unconfirmed++
		}
		if r["begun"] > 1 {
			again++
		}
	}
	t.Logf("seed %d: %d items, %d of them started more than once, %d without a confirmation; %s", seed, n, again, unconfirmed, strings.Join(h.done, ", "))
	assert.LessOrEqual(t, unconfirmed, len(h.done)*len(h.consumers), "unconfirmed items after %v faults", len(h.done))
}

// pushAll pushes each item exactly once, using its data as the deduplication ID. It opens a new session after any
// error.
func pushAll(t *testing.T, servers string, items []string) {
	for len(items) > 0 && t.Context().Err() == nil {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: testwait.SessionTimeout})
		if err != nil {
			continue
		}
		q, err := queue.Open(c, queue.Place{Path: "/q"})
		for err == nil && len(items) > 0 {
			if _, err = q.Push(t.Context(), [][]byte{[]byte(items[0])}, queue.PushOptions{ID: items[0]}); err == nil {
				items = items[1:]
			}
		}
		_ = c.Close()
	}
}

// faultInjector kills or pauses consumers and servers, and then restores them.
type faultInjector struct {
	t         *testing.T
	cluster   *localcluster.Cluster
	servers   string
	log       string
	consumers []*consumerProcess
	rng       *rand.Rand
	done      []string
}

func (f *faultInjector) injectRandom() {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), testwait.Timeout)
	defer cancel()

	server := func(do, undo func(context.Context, []string) (localcluster.Status, error), which string) error {
		_, err := do(ctx, []string{which})
		f.wait()
		_, back := undo(ctx, []string{"all"})
		return errors.Join(err, back)
	}

	one := f.rng.IntN(len(f.consumers))
	var err error
	what := []string{"kill a consumer", "stop a consumer", "kill the leader", "kill a follower", "kill all servers", "stop the leader"}[f.rng.IntN(6)]
	switch what {
	case "kill a consumer":
		f.consumers[one].kill()
		f.consumers[one] = startConsumer(f.t, f.servers, f.log)
	case "stop a consumer":
		err = f.consumers[one].Process.Signal(syscall.SIGSTOP)
		f.wait()
		err = errors.Join(err, f.consumers[one].Process.Signal(syscall.SIGCONT))
	case "kill the leader":
		err = server(f.cluster.Kill, f.cluster.Start, "leader")
	case "kill a follower":
		err = server(f.cluster.Kill, f.cluster.Start, "minority")
	case "kill all servers":
		err = server(f.cluster.Kill, f.cluster.Start, "all")
	case "stop the leader":
		err = server(f.cluster.Pause, f.cluster.Resume, "leader")
	}

	assert.NoError(f.t, err, "injecting the fault %q", what)
	f.done = append(f.done, what)
}

// wait sleeps for a random time while a fault is in effect.
func (f *faultInjector) wait() { time.Sleep(time.Duration(f.rng.IntN(500)) * time.Millisecond) }
