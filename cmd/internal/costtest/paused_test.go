//go:build linux || darwin

package costtest

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
)

// This file has the clients and scenarios for workers whose health check fails.

const allWorkersResume = "every worker resumes, although there is only one item"

// checkHost is a health check that fails until the fleet gets its signal.
func (m member) checkHost(context.Context) error {
	if await.IsClosed(m.signal) {
		return nil
	}
	return errors.New("the disk is full")
}

func workOnQueueOnceHealthy(ctx context.Context, m member, c *ops.Conn) error {
	q, err := queue.Open(c, queue.Place{Path: root})
	if err != nil {
		return err
	}
	return q.Work(withJob(ctx, m.work), anyCommand, queue.WorkOptions{Health: m.checkHost, Every: roundTrip})
}

func awaitDrainWhilePaused(ctx context.Context, m member, c *ops.Conn) error {
	q, err := queue.Open(c, queue.Place{Path: root})
	if err != nil {
		return err
	}
	return m.reactAfter(q.Work(ctx, anyCommand, queue.WorkOptions{Health: m.checkHost, UntilEmpty: true}))
}

func workInPoolOnceHealthy(ctx context.Context, m member, c *ops.Conn) error {
	do := func(ctx context.Context, _ pool.Job) pool.Ending {
		m.work(ctx)
		return pool.Ending{}
	}
	return pool.Work(ctx, c, root, pool.WorkerOptions{Name: m.Name, Do: do, Health: m.checkHost, Every: roundTrip})
}

func hostsRecoverWithOneItem(f *fleet) {
	f.establishQueue()
	f.w.Must(pushItems(f.ctx, f.w.Operator, 1))

	f.start(f.size)
	f.measure(1, func() { close(f.signal) })
}

func hostsRecoverWithOneTask(f *fleet) {
	f.submit(1)
	f.start(f.size)
	f.measure(1, func() { close(f.signal) })
}

// backlogIsDrained lets another consumer take all items. The reaction time is the wait for the next poll.
func backlogIsDrained(f *fleet) {
	const backlog = 10
	f.w.Must(pushItems(f.ctx, f.w.Operator, backlog))

	f.start(f.size)
	f.measure(f.size, func() {
		for range backlog {
			f.w.Must(consumeItem(f.ctx, member{}, f.w.Operator))
		}
	})
}
