//go:build linux || darwin

package costtest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/meter"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/shard"
)

const (
	root = "/r"   // the path of every recipe
	news = "news" // a name or value that only the event introduces
)

// scenario prepares a recipe's znodes, starts the clients, and passes its event to f.measure.
type scenario func(f *fleet)

func (f *fleet) create(path, value string) {
	_, err := f.w.Operator.Create(f.ctx, path, []byte(value), ops.CreateOptions{Parents: true})
	f.w.Must(err)
}

// acquire acquires the lock, and returns the event that releases it.
func (f *fleet) acquire(opts recipes.LockOptions) (release func()) {
	held, err := recipes.Acquire(f.ctx, f.w.Operator, root, opts)
	f.w.Must(err)
	return func() {
		if held != nil {
			f.w.Must(held.Release(f.ctx))
		}
	}
}

// background calls run on the session of an outsider. The result is the event that closes the session, as the watchdog
// of a killed process does.
func (f *fleet) background(run func(context.Context, *ops.Conn) error) (kill func()) {
	c := f.outsider()
	go run(f.ctx, c) // fails when the session is closed
	f.sleep(time.Second)
	return func() { f.w.Must(c.Close()) }
}

// allAtOnce makes all clients perform their operation at the same time.
func allAtOnce(f *fleet) {
	f.start(f.size)
	f.measure(f.size, func() { close(f.signal) })
}

func allUseZnode(f *fleet) {
	f.create(root, "")
	allAtOnce(f)
}

func allUseOwnZnodes(f *fleet) {
	for i := range f.size {
		f.create(ops.Join(root, memberName(i)), "")
	}
	allAtOnce(f)
}

func allUseSemaphore(f *fleet) {
	f.create(root+"/leases", "")
	_, err := f.w.Operator.Set(f.ctx, root, fmt.Append(nil, f.size), ops.Any)
	f.w.Must(err)
	allAtOnce(f)
}

func allUseCounter(f *fleet) {
	f.w.Must(counter.New(f.w.Operator, root, counter.Text).Set(f.ctx, 0))
	allAtOnce(f)
}

func allUseQueue(f *fleet) {
	f.establishQueue()
	f.w.Must(pushItems(f.ctx, f.w.Operator, f.size))
	allAtOnce(f)
}

func allUsePool(f *fleet) {
	f.w.Must(pool.Init(f.ctx, f.w.Operator, root, pool.Settings{}))
	allAtOnce(f)
}

func allJobsFinish(f *fleet) {
	f.holdsLeases = true
	allAtOnce(f)
}

func lockIsHandedOver(f *fleet) {
	release := f.acquire(recipes.LockOptions{})
	f.start(f.size)
	f.measure(1, release)
}

func writerYieldsToReaders(f *fleet) {
	release := f.acquire(recipes.LockOptions{})
	f.start(f.size)
	f.measure(f.size, release)
}

func leaderLeaves(f *fleet) {
	release := f.acquire(recipes.LockOptions{Kind: recipes.Latch})
	f.start(f.size)
	f.measure(1, release)
}

// leaderIsReplaced has clients that observe an election.
func leaderIsReplaced(f *fleet) {
	release := f.acquire(recipes.LockOptions{Kind: recipes.Latch})
	f.background(func(ctx context.Context, c *ops.Conn) error {
		return election.Run(ctx, c, root, news, func(ctx context.Context, _ int64) error {
			<-ctx.Done()
			return nil
		})
	})

	f.start(f.size)
	f.measure(f.size, release)
}

// permitsAreFreed starts the clients at a semaphore that has a permit for each, but none free. It then frees n.
func permitsAreFreed(f *fleet, n int) {
	for i := range f.size {
		_, err := recipes.TakePermit(f.ctx, f.w.Operator, root, fmt.Sprint("holder", i), f.size, recipes.LockOptions{})
		f.w.Must(err)
	}

	f.start(f.size)
	f.measure(n, func() {
		for i := range n {
			_, err := recipes.GivePermit(f.ctx, f.w.Operator, root, fmt.Sprint("holder", i))
			f.w.Must(err)
		}
	})
}

func onePermitIsFreed(f *fleet)   { permitsAreFreed(f, 1) }
func allPermitsAreFreed(f *fleet) { permitsAreFreed(f, f.size) }

func gateOpens(f *fleet) {
	f.w.Must(barrier.Close(f.ctx, f.w.Operator, root))
	f.start(f.size)
	f.measure(f.size, func() { f.w.Must(barrier.Open(f.ctx, f.w.Operator, root)) })
}

func latchOpens(f *fleet) {
	_, err := barrier.MakeLatch(f.ctx, f.w.Operator, root, 1)
	f.w.Must(err)

	f.start(f.size)
	f.measure(f.size, func() {
		_, err := barrier.Hit(f.ctx, f.w.Operator, root, news)
		f.w.Must(err)
	})
}

// lastClientArrives includes the start of that client in the cost.
func lastClientArrives(f *fleet) {
	f.start(f.size - 1)
	f.measure(f.size, func() { f.start(1) })
}

func childIsCreated(f *fleet) {
	f.create(root, "")
	f.start(f.size)
	f.measure(f.size, func() { f.create(ops.Join(root, news), "value") })
}

// establishQueue creates an empty queue that has been used before.
func (f *fleet) establishQueue() {
	f.w.Must(pushItems(f.ctx, f.w.Operator, 1))
	f.w.Must(consumeItem(f.ctx, member{}, f.w.Operator))
}

func itemsArePushed(f *fleet, n int) {
	f.establishQueue()
	f.start(f.size)
	f.measure(n, func() { f.w.Must(pushItems(f.ctx, f.w.Operator, n)) })
}

func oneItemIsPushed(f *fleet)     { itemsArePushed(f, 1) }
func burstIsPushed(f *fleet)       { itemsArePushed(f, f.size) }
func burstFillsFourSlots(f *fleet) { itemsArePushed(f, 4*f.size) }

// oneItemWakesTheFront also checks how the load is distributed in a long line of consumers with separate sessions.
func oneItemWakesTheFront(f *fleet) {
	oneItemIsPushed(f)
	f.wantAtMost("reads of the last consumer in an idle minute", f.idleLoads[f.size-1].Reads, 5)

	woken := slices.DeleteFunc(f.eventLoads, func(l meter.Load) bool { return l.Events == 0 })
	f.wantAtMost("consumers woken by a push", len(woken), 4)
}

// queueWorkerIsKilled kills a worker that has claimed an item for each client.
func queueWorkerIsKilled(f *fleet) {
	f.w.Must(pushItems(f.ctx, f.w.Operator, f.size))
	kill := f.background(func(ctx context.Context, c *ops.Conn) error {
		for range f.size {
			_, err := claimItem(ctx, c)
			f.w.Must(err)
		}
		return nil
	})

	f.start(f.size)
	f.measure(f.size, kill)
}

func (f *fleet) submit(n int) {
	_, err := pool.Submit(f.ctx, f.w.Operator, root, make([]pool.Task, n))
	f.w.Must(err)
}

func tasksAreSubmitted(f *fleet, n int) {
	f.w.Must(pool.Init(f.ctx, f.w.Operator, root, pool.Settings{}))
	f.start(f.size)
	f.measure(n, func() { f.submit(n) })
}

func oneTaskIsSubmitted(f *fleet) { tasksAreSubmitted(f, 1) }
func burstIsSubmitted(f *fleet)   { tasksAreSubmitted(f, f.size) }

// startBusyDispatcher starts a pool's first worker, and gives it a task that lasts until the fleet's signal.
func (f *fleet) startBusyDispatcher() (kill func()) {
	f.submit(1)
	return f.background(func(ctx context.Context, c *ops.Conn) error {
		return pool.Work(ctx, c, root, pool.WorkerOptions{Do: func(ctx context.Context, _ pool.Job) pool.Ending {
			member{fleet: f}.awaitSignal(ctx)
			return pool.Ending{}
		}})
	})
}

func dispatcherIsKilled(f *fleet) {
	kill := f.startBusyDispatcher()
	f.start(f.size)
	f.measure(1, kill)
}

func lastTaskFinishes(f *fleet) {
	f.startBusyDispatcher()
	allAtOnce(f)
}

// shardKeys returns two keys for each of n members.
func shardKeys(n int) (keys []string) {
	for i := range 2 * n {
		keys = append(keys, fmt.Sprint("key", i))
	}
	return keys
}

// shardMemberLeaves expects a reaction for each key that moves.
func shardMemberLeaves(f *fleet) {
	keys := shardKeys(f.size)
	kill := f.background(func(ctx context.Context, c *ops.Conn) error {
		do := func(ctx context.Context, _ string, _ *recipes.Held) { <-ctx.Done() }
		return shard.Join(ctx, c, root, keys, shard.Options{Name: "outsider", Do: do})
	})

	var names []string
	for i := range f.size {
		names = append(names, memberName(i))
	}
	before, after := shard.Divide(keys, append(names, "outsider")), shard.Divide(keys, names)
	moved := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return before[key] == after[key] })

	f.holdsLeases = true
	f.start(f.size)
	f.measure(len(moved), kill)
}
