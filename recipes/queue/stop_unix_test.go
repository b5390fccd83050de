//go:build unix

package queue_test

import (
	"context"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestStopDuringAClaimCostsNoTry(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for name, consume := range map[string]func(context.Context, *queue.Queue) error{
		"worker": func(ctx context.Context, q *queue.Queue) error {
			return q.Work(context.WithoutCancel(ctx), runner.Command{Argv: []string{"false"}}, queue.WorkOptions{Jobs: 4, Stop: ctx.Done()})
		},
		"consumer": func(ctx context.Context, q *queue.Queue) error {
			if item, err := q.NewConsumer().Next(ctx, false); err == nil { // the reply has won the race
				return item.Release(context.WithoutCancel(ctx))
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := servers(t)
			q := open(t, dial(t, s), queue.Kazoo)
			push(t, q, queue.PushOptions{}, numbered(5)...)
			done(t, next(t, q.NewConsumer())) // the folder of the claims exists
			server, _, _ := strings.Cut(s, ",")
			proxy := wiretest.NewProxy(t, server)
			stopped := open(t, dial(t, proxy.Addr), queue.Kazoo)
			caught, free := proxy.Catch(wire.OpMulti)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			ended := make(chan error, 1)
			go func() { ended <- consume(ctx, stopped) }()
			<-caught
			stop()
			free()
			if err := <-ended; err != nil {
				t.Fatal(err)
			}
			k := stopped.NewConsumer()
			for range 4 {
				if i := next(t, k); i.Try != 1 {
					t.Errorf("the first run of %s is try %d", i.Name, i.Try)
				}
			}
		})
	}
}
