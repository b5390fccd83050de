//go:build unix

package queue_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestCanceledDequeueDoesNotCountAsDeliveryAttempt(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for name, consume := range map[string]func(context.Context, *queue.Queue) error{
		"worker": func(ctx context.Context, q *queue.Queue) error {
			return q.Work(context.WithoutCancel(ctx), runner.Command{Argv: []string{"false"}}, queue.WorkOptions{Jobs: 4, Stop: ctx.Done()})
		},
		"consumer": func(ctx context.Context, q *queue.Queue) error {
			if item, err := q.NewConsumer().Next(ctx, false); err == nil { // the claim succeeded before the cancellation took effect
				return item.Release(context.WithoutCancel(ctx))
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startEnsemble(t)
			q := openQueue(t, dial(t, s), queue.Kazoo)
			push(t, q, queue.PushOptions{}, numberedItems(5)...)
			complete(t, claimNext(t, q.NewConsumer())) // creates the parent znode of the claims

			server, _, _ := strings.Cut(s, ",")
			proxy := wiretest.NewProxy(t, server)
			stopped := openQueue(t, dial(t, proxy.Addr), queue.Kazoo)

			caught, free := proxy.Catch(wire.OpMulti)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			ended := make(chan error, 1)
			go func() { ended <- consume(ctx, stopped) }()
			<-caught
			stop()
			free()
			require.NoError(t, <-ended)

			k := stopped.NewConsumer()
			for range 4 {
				i := claimNext(t, k)
				assert.Equal(t, 1, i.Try, "attempt number of %v", i.Name)
			}
		})
	}
}

// TestStoppedWorkerRunsOrKeepsItsItem stops a worker at each of its requests in turn.
func TestStoppedWorkerRunsOrKeepsItsItem(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	direct := dial(t, server)

	log := newLog(t)
	job := runner.Command{Argv: []string{"sh", "-c", `echo >>"$0"`, log}}
	for stopAt, runs := 1, 0; runs == 0; stopAt++ {
		// Each round has a new queue. A worker needs fewer requests on a used one, so the loop would skip some.
		push(t, openQueue(t, direct, queue.Kazoo), queue.PushOptions{}, "item")

		stop := make(chan struct{})
		requests := 0
		p := faultproxy.New(t, server, faultproxy.Rules{Request: func(faultproxy.Request) faultproxy.Fate {
			requests++
			if requests == stopAt {
				close(stop)
			}
			return faultproxy.Fate{}
		}})

		c := dial(t, p.Addr)
		err := openQueue(t, c, queue.Kazoo).Work(t.Context(), job, queue.WorkOptions{UntilEmpty: true, Stop: stop})
		require.NoError(t, err, "Work with a stop at request %d", stopAt)
		require.NoError(t, c.Close(), "Close")

		runs = len(must.Get(os.ReadFile(log))(t))
		require.Len(t, children(t, direct, "/q/entries"), 1-runs, "items after %d runs and a stop at request %d", runs, stopAt)
		must.Get(direct.Remove(t.Context(), "/q", ops.RemoveOptions{Recursive: true}))(t)
	}
}
