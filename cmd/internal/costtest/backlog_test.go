//go:build linux || darwin

package costtest

import (
	"context"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// runsOnSignal returns a client that runs a command line when the fleet gets its signal, and reacts by exiting.
func runsOnSignal(line string) client {
	return func(ctx context.Context, m member) error {
		m.awaitSignal(ctx)
		return exits(line)(ctx, m)
	}
}

func pushTenTimes(ctx context.Context, _ member, c *ops.Conn) error {
	q, err := queue.Open(c, queue.Place{Path: root})
	if err != nil {
		return err
	}

	for range 10 {
		if _, err := q.Push(ctx, make([][]byte, 1), queue.PushOptions{}); err != nil {
			return err
		}
	}
	return nil
}

func consumeTenItems(ctx context.Context, _ member, c *ops.Conn) error {
	q, err := queue.Open(c, queue.Place{Path: root})
	if err != nil {
		return err
	}

	consumer := q.NewConsumer()
	for range 10 {
		item, err := consumer.Next(ctx, false)
		if err != nil {
			return err
		}
		if err := item.Done(ctx); err != nil {
			return err
		}
	}
	return nil
}

func queueHasBacklog(f *fleet, items int) {
	f.establishQueue()
	f.w.Must(pushItems(f.ctx, f.w.Operator, items))
	allAtOnce(f)
}

func eachHasTenItems(f *fleet)       { queueHasBacklog(f, 10*f.size) }
func queueHasThousandItems(f *fleet) { queueHasBacklog(f, 1000) }

func poolHasThousandTasks(f *fleet) {
	f.submit(1000)
	allAtOnce(f)
}
