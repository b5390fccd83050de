//go:build linux || darwin

package costtest

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/shard"
)

// client is what each member of a fleet does. It calls m.react when it has reacted to the event.
type client func(ctx context.Context, m member) error

// recipe is a use of the Go API.
type recipe func(ctx context.Context, m member, c *ops.Conn) error

// calls returns a client that calls r. The session stays open afterwards, as in a service.
func calls(r recipe) client {
	return func(ctx context.Context, m member) error {
		if m.shared != nil {
			return r(ctx, m, m.shared)
		}

		c, err := dial(ctx, m.Process)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { c.Close() })

		return r(ctx, m, c)
	}
}

// onSignal returns a client that calls r when the fleet gets its signal, and reacts when r has returned.
func onSignal(r recipe) client {
	return calls(func(ctx context.Context, m member, c *ops.Conn) error {
		m.awaitSignal(ctx)
		return m.reactAfter(r(ctx, m, c))
	})
}

// awaitSignal blocks until the fleet gets its signal, or ctx is done.
func (m member) awaitSignal(ctx context.Context) {
	select {
	case <-m.signal:
	case <-ctx.Done():
	}
}

// work is a job whose start is a reaction.
func (m member) work(ctx context.Context) {
	m.react()
	m.awaitSignal(ctx)
}

// reactAfter reacts unless err is set, and returns err.
func (m member) reactAfter(err error) error {
	if err == nil {
		m.react()
	}
	return err
}

func (m member) dial(ctx context.Context, _ int64) (*ops.Conn, error) { return dial(ctx, m.Process) }

// hold reacts as soon as work could start under a lock or a permit, and keeps it until the end.
func (m member) hold(ctx context.Context, held *recipes.Held) error {
	err := m.reactAfter(held.Ready(ctx))
	if err == nil {
		<-ctx.Done()
	}
	return errors.Join(err, held.Release(ctx))
}

func holdLock(kind recipes.Kind) recipe {
	return func(ctx context.Context, m member, c *ops.Conn) error {
		held, err := recipes.Acquire(ctx, c, root, recipes.LockOptions{Kind: kind})
		if err != nil {
			return err
		}
		return m.hold(ctx, held)
	}
}

func useLock(ctx context.Context, c *ops.Conn, path string) error {
	held, err := recipes.Acquire(ctx, c, path, recipes.LockOptions{})
	if err != nil {
		return err
	}
	return held.Release(ctx)
}

func useOwnLock(ctx context.Context, m member, c *ops.Conn) error {
	return useLock(ctx, c, ops.Join(root, m.Name))
}

func useCommonLock(ctx context.Context, _ member, c *ops.Conn) error { return useLock(ctx, c, root) }

func holdPermit(ctx context.Context, m member, c *ops.Conn) error {
	held, err := recipes.AcquirePermit(ctx, c, root, m.size, recipes.LockOptions{})
	if err != nil {
		return err
	}
	return m.hold(ctx, held)
}

func usePermit(ctx context.Context, m member, c *ops.Conn) error {
	held, err := recipes.AcquirePermit(ctx, c, root, m.size, recipes.LockOptions{})
	if err != nil {
		return err
	}
	return held.Release(ctx)
}

func lead(ctx context.Context, m member, c *ops.Conn) error {
	return election.Run(ctx, c, root, m.Name, func(ctx context.Context, _ int64) error {
		m.work(ctx)
		return nil
	})
}

func followLeader(ctx context.Context, m member) error {
	for leader, err := range election.Follow(ctx, m.dial, root, nil) {
		if err != nil {
			return err
		}
		if leader != nil && leader.ID == news {
			m.react()
		}
	}
	return nil
}

func passGate(ctx context.Context, m member, c *ops.Conn) error {
	return m.reactAfter(barrier.Pass(ctx, c, root, false))
}

func passLatch(ctx context.Context, m member, c *ops.Conn) error {
	return m.reactAfter(barrier.PassLatch(ctx, c, root, false))
}

func meet(ctx context.Context, m member, c *ops.Conn) error {
	return m.reactAfter(barrier.NewMeeting(root, m.size).Join(ctx, c))
}

func enterBarrier(ctx context.Context, m member, c *ops.Conn) error {
	_, err := barrier.Enter(ctx, c, root, m.size)
	return m.reactAfter(err)
}

func leaveBarrier(ctx context.Context, m member, c *ops.Conn) error {
	entered, err := barrier.Enter(ctx, c, root, m.size)
	if err != nil {
		return err
	}

	m.awaitSignal(ctx)
	return m.reactAfter(entered.Leave(ctx))
}

// anyCommand must exist, but never runs.
var anyCommand = runner.Command{Argv: []string{"true"}, NoGuard: true}

func runHaltingRound(ctx context.Context, m member, c *ops.Conn) error {
	entered, err := barrier.EnterWith(ctx, c, root, m.size, barrier.Options{Halt: true})
	if err != nil {
		return err
	}

	// The members of a real round find out who else is there while their jobs run.
	_, err = entered.Run(withJob(ctx, func(context.Context) { time.Sleep(2 * roundTrip) }), anyCommand, 0)
	return err
}

// addToCounter shares one Counter among the goroutines of a Conn.
func addToCounter(ctx context.Context, m member, c *ops.Conn) error {
	shared, _ := m.counters.LoadOrStore(c, counter.New(c, root, counter.Text))
	_, err := shared.(*counter.Counter).Add(ctx, 1)
	return err
}

func drawNumber(ctx context.Context, _ member, c *ops.Conn) error {
	_, err := counter.Next(ctx, c, root)
	return err
}

func joinGroup(ctx context.Context, m member, c *ops.Conn) error {
	m.awaitSignal(ctx)
	joiner := group.Member{ID: m.Name, Joined: func(*ops.Conn) { m.react() }}
	return joiner.Stay(ctx, c, root)
}

func gatherGroup(ctx context.Context, m member, c *ops.Conn) error {
	_, err := group.Gather(ctx, c, root, 1, false)
	return m.reactAfter(err)
}

func followGroup(ctx context.Context, m member) error {
	for _, err := range group.Follow(ctx, m.dial, root, nil) {
		if err != nil {
			return err
		}
		m.react()
	}
	return nil
}

func watchGroup(ctx context.Context, m member, c *ops.Conn) error {
	return group.Watch(ctx, c, root, func(members []group.Entry) {
		if len(members) > 0 {
			m.react()
		}
	})
}

func watchValue(ctx context.Context, m member, c *ops.Conn) error {
	return watch.Value(ctx, c, ops.Join(root, news), func(_ []byte, exists bool) {
		if exists {
			m.react()
		}
	})
}

// push opens the queue for each item, as a request handler would.
func push(ctx context.Context, _ member, c *ops.Conn) error { return pushItems(ctx, c, 1) }

func pushItems(ctx context.Context, c *ops.Conn, n int) error {
	q, err := queue.Open(c, queue.Place{Path: root})
	if err != nil {
		return err
	}

	_, err = q.Push(ctx, make([][]byte, n), queue.PushOptions{})
	return err
}

func claimItem(ctx context.Context, c *ops.Conn) (*queue.Item, error) {
	q, err := queue.Open(c, queue.Place{Path: root})
	if err != nil {
		return nil, err
	}
	return q.NewConsumer().Next(ctx, false)
}

func awaitItem(ctx context.Context, m member, c *ops.Conn) error {
	_, err := claimItem(ctx, c)
	return m.reactAfter(err)
}

func consumeItem(ctx context.Context, _ member, c *ops.Conn) error {
	item, err := claimItem(ctx, c)
	if err != nil {
		return err
	}
	return item.Done(ctx)
}

func workOnQueue(ctx context.Context, m member, c *ops.Conn) error {
	q, err := queue.Open(c, queue.Place{Path: root})
	if err != nil {
		return err
	}
	return q.Work(withJob(ctx, m.work), anyCommand, queue.WorkOptions{})
}

func submitTask(ctx context.Context, _ member, c *ops.Conn) error {
	_, err := pool.Submit(ctx, c, root, []pool.Task{{}})
	return err
}

func workInPool(ctx context.Context, m member, c *ops.Conn) error {
	return pool.Work(ctx, c, root, pool.WorkerOptions{Name: m.Name, Do: func(ctx context.Context, _ pool.Job) pool.Ending {
		m.work(ctx)
		return pool.Ending{}
	}})
}

func awaitTasks(ctx context.Context, m member, c *ops.Conn) error {
	_, err := pool.Wait(ctx, c, root, nil, 0)
	return m.reactAfter(err)
}

func joinShard(ctx context.Context, m member, c *ops.Conn) error {
	do := func(ctx context.Context, _ string, _ *recipes.Held) { m.work(ctx) }
	return shard.Join(ctx, c, root, shardKeys(m.size), shard.Options{Name: m.Name, Do: do})
}
