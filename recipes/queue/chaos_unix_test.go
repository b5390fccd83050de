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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// TestNoItemIsLostWhenConsumersAndServersFail kills and stops consumers and servers while items
// are pushed and worked on. Every item is worked on, and none is confirmed as done twice. An item
// without a confirmation is gone only if its consumer could not know the outcome.
// QUEUE_ITEMS=10000 takes longer.
func TestNoItemIsLostWhenConsumersAndServersFail(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 3)
	n, seed := clustertest.EnvInt(t, "QUEUE_ITEMS", 60), clustertest.EnvInt(t, "QUEUE_SEED", 1)
	h := &faults{t: t, cluster: cluster, servers: servers, log: newLog(t), rng: rand.New(rand.NewPCG(uint64(seed), 0))}
	for range 4 {
		h.consumers = append(h.consumers, startConsumer(t, servers, h.log))
	}
	const perFault = 10
	items := numbered(n)
	for i := 0; i < n; i += perFault {
		var wg sync.WaitGroup
		wg.Go(func() { pushAll(t, servers, items[i:min(i+perFault, n)]) })
		h.cause()
		wg.Wait()
	}
	q := open(t, dial(t, servers), queue.Kazoo)
	until(t, "the queue is empty", func() bool {
		c, err := q.Count(t.Context())
		return err == nil && c.Items == 0
	})
	for _, p := range h.consumers { // before the log is read
		p.kill()
	}
	again, unsure := 0, 0
	for _, item := range items {
		r := readLog(t, h.log)[item]
		if r["begun"] == 0 {
			t.Errorf("%s is lost", item)
		}
		if r["done"] > 1 {
			t.Errorf("%s is done %d times", item, r["done"])
		}
		if r["done"] == 0 {
			unsure++
		}
		if r["begun"] > 1 {
			again++
		}
	}
	t.Logf("seed %d: %d items, %d of them started more than once, %d without a confirmation; %s", seed, n, again, unsure, strings.Join(h.done, ", "))
	if unsure > len(h.done)*len(h.consumers) {
		t.Errorf("%d items have no confirmation after %d faults", unsure, len(h.done))
	}
}

// pushAll pushes items one by one, each once, with as many sessions as it takes.
func pushAll(t *testing.T, servers string, items []string) {
	for len(items) > 0 && t.Context().Err() == nil {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: 20 * time.Second})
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

// faults causes faults and ends them.
type faults struct {
	t         *testing.T
	cluster   *localcluster.Cluster
	servers   string
	log       string
	consumers []*consumer
	rng       *rand.Rand
	done      []string
}

func (h *faults) cause() {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), patience)
	defer cancel()
	server := func(do, undo func(context.Context, []string) (localcluster.Status, error), which string) error {
		_, err := do(ctx, []string{which})
		h.wait()
		_, back := undo(ctx, []string{"all"})
		return errors.Join(err, back)
	}
	one := h.rng.IntN(len(h.consumers))
	var err error
	what := []string{"kill a consumer", "stop a consumer", "kill the leader", "kill a follower", "kill all servers", "stop the leader"}[h.rng.IntN(6)]
	switch what {
	case "kill a consumer":
		h.consumers[one].kill()
		h.consumers[one] = startConsumer(h.t, h.servers, h.log)
	case "stop a consumer":
		err = h.consumers[one].Process.Signal(syscall.SIGSTOP)
		h.wait()
		err = errors.Join(err, h.consumers[one].Process.Signal(syscall.SIGCONT))
	case "kill the leader":
		err = server(h.cluster.Kill, h.cluster.Start, "leader")
	case "kill a follower":
		err = server(h.cluster.Kill, h.cluster.Start, "minority")
	case "kill all servers":
		err = server(h.cluster.Kill, h.cluster.Start, "all")
	case "stop the leader":
		err = server(h.cluster.Pause, h.cluster.Resume, "leader")
	}
	if err != nil {
		h.t.Errorf("%s: %v", what, err)
	}
	h.done = append(h.done, what)
}

// wait is the duration of a fault.
func (h *faults) wait() { time.Sleep(time.Duration(h.rng.IntN(500)) * time.Millisecond) }
