package simtest_test

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/internal/recipes/react"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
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

// recipeCall is one use of a recipe by a service that keeps its connection.
type recipeCall struct {
	w    *sim.World
	p    *sim.Process
	conn *ops.Conn
	path string

	giveBacks       []func()    // the calls with which the service has ended its handles
	dialed          []*ops.Conn // the connections that the recipe has dialed, and must close
	hasReleasedLock bool
}

// giveBack calls f, which ends a handle. If the servers deny that, the service must call f again later.
func (r *recipeCall) giveBack(f func()) {
	r.giveBacks = append(r.giveBacks, f)
	f()
}

func (r *recipeCall) release(ctx context.Context, held *recipes.Held) {
	r.hasReleasedLock = true
	r.giveBack(func() { _ = held.Release(ctx) })
}

func (r *recipeCall) dial(ctx context.Context, _ int64) (*ops.Conn, error) {
	c, err := r.p.Dial(ctx)
	if err == nil {
		r.dialed = append(r.dialed, c)
	}
	return c, err
}

// queueWith pushes items through the operator's session, and opens the queue on the service's connection.
func (r *recipeCall) queueWith(ctx context.Context, items int) *queue.Queue {
	if items > 0 {
		_, _ = r.openQueue(r.w.Operator).Push(ctx, make([][]byte, items), queue.PushOptions{})
	}
	return r.openQueue(r.conn)
}

func (r *recipeCall) openQueue(c *ops.Conn) *queue.Queue {
	q, err := queue.Open(c, queue.Place{Path: r.path})
	r.w.Must(err)
	return q
}

// sharedUse is a correct use of a recipe. It returns soon after its context is done. It ignores most errors, because
// the scenarios check only what remains afterwards.
type sharedUse struct {
	name     string
	unixOnly bool
	run      func(context.Context, *recipeCall)
}

func (u sharedUse) isSupported() bool { return !u.unixOnly || runtime.GOOS != "windows" }

// keptMeeting is the name of a meeting that succeeds, so that its znodes may stay.
const keptMeeting = "kept"

var sharedUses = []sharedUse{
	{"lock", false, func(ctx context.Context, r *recipeCall) {
		held, err := recipes.AcquireAll(ctx, r.conn, []string{r.path, r.path + "2"}, recipes.LockOptions{})
		if err == nil {
			r.release(ctx, held)
		}
	}},
	{"lock waiter", false, func(ctx context.Context, r *recipeCall) {
		held, err := recipes.Acquire(ctx, r.conn, r.path, recipes.LockOptions{})
		if err != nil {
			return
		}
		defer r.release(ctx, held)

		if _, err := recipes.Acquire(held.Context(ctx), r.conn, r.path, recipes.LockOptions{}); err == nil {
			r.w.Failf("a second Acquire of %s on the same Conn succeeded, want it to wait", r.path)
		}
	}},
	{"permit waiter", false, func(ctx context.Context, r *recipeCall) {
		for {
			held, err := recipes.AcquirePermit(ctx, r.conn, r.path, 1, recipes.LockOptions{})
			if err != nil {
				return
			}
			defer r.release(ctx, held)
		}
	}},
	{"persistent permit", false, func(ctx context.Context, r *recipeCall) {
		_, _ = recipes.TakePermit(ctx, r.conn, r.path, "id", 1, recipes.LockOptions{})
		_, _ = recipes.GivePermit(ctx, r.conn, r.path, "id")
	}},
	{"hold", true, func(ctx context.Context, r *recipeCall) {
		held, err := recipes.Acquire(ctx, r.conn, r.path, recipes.LockOptions{})
		if err != nil {
			return
		}

		if err := hold.Keep(ctx, held, func(string) error { return nil }, func(context.Context) {}); err != nil {
			r.release(ctx, held)
		}
	}},
	{"election", false, func(ctx context.Context, r *recipeCall) {
		_ = election.Run(ctx, r.conn, r.path, "me", func(ctx context.Context, _ int64) error {
			held, err := recipes.Acquire(ctx, r.conn, r.path+"-inner", recipes.LockOptions{})
			if err != nil {
				return err
			}
			defer r.release(ctx, held)

			<-ctx.Done()
			return nil
		})
	}},
	{"meeting", false, func(ctx context.Context, r *recipeCall) {
		_ = barrier.NewMeeting(r.path, 100).Join(ctx, r.conn)
	}},
	{"meeting rounds", false, func(ctx context.Context, r *recipeCall) {
		m := barrier.NewMeeting(ops.Join(r.path, keptMeeting), 1)
		_ = m.Join(ctx, r.conn)
		_ = m.Join(ctx, r.conn)
	}},
	{"barrier waiter", false, func(ctx context.Context, r *recipeCall) {
		_, _ = barrier.Enter(ctx, r.conn, r.path, 100)
	}},
	{"halting barrier", false, func(ctx context.Context, r *recipeCall) {
		var members sync.WaitGroup
		for range 2 {
			members.Go(func() {
				if m, err := barrier.EnterWith(ctx, r.conn, r.path, 2, barrier.Options{Halt: true}); err == nil {
					_ = m.Leave(ctx)
				}
			})
		}
		members.Wait()
	}},
	{"halting barrier command", true, func(ctx context.Context, r *recipeCall) {
		if m, err := barrier.EnterWith(ctx, r.conn, r.path, 1, barrier.Options{Halt: true}); err == nil {
			_, _ = m.Run(ctx, runner.Command{Argv: []string{"/missing"}, NoGuard: true}, 0) // no subprocess can run here
		}
	}},
	{"latch", false, func(ctx context.Context, r *recipeCall) {
		_, _ = barrier.MakeLatch(ctx, r.conn, r.path, 2)
		_, _ = barrier.Hit(ctx, r.conn, r.path, "id")
		_ = barrier.PassLatch(ctx, r.conn, r.path, false)
	}},
	{"counter", false, func(ctx context.Context, r *recipeCall) {
		_, _ = counter.Next(ctx, r.conn, r.path)
	}},
	{"group", false, func(ctx context.Context, r *recipeCall) {
		_ = new(group.Member).Stay(ctx, r.conn, r.path)
	}},
	{"unhealthy group member", false, func(ctx context.Context, r *recipeCall) {
		checks := 0
		m := group.Member{Every: roundTrip, Health: func(context.Context) error {
			checks++
			if checks > 1 {
				return errors.New("unhealthy")
			}
			return nil
		}}
		_ = m.Stay(ctx, r.conn, r.path)
	}},
	{"shard", false, func(ctx context.Context, r *recipeCall) {
		do := func(ctx context.Context, _ string, _ *recipes.Held) { <-ctx.Done() }
		_ = shard.Join(ctx, r.conn, r.path, []string{"a", "b"}, shard.Options{Do: do})
	}},
	{"pool", false, func(ctx context.Context, r *recipeCall) {
		_, _ = pool.Submit(ctx, r.w.Operator, r.path, []pool.Task{{Payload: []byte("quick")}, {}})
		_ = pool.Work(ctx, r.conn, r.path, pool.WorkerOptions{Do: func(ctx context.Context, j pool.Job) pool.Ending {
			if len(j.Payload) == 0 {
				<-ctx.Done()
			}
			return pool.Ending{}
		}})
	}},
	{"queue consumer", false, func(ctx context.Context, r *recipeCall) {
		q := r.queueWith(ctx, 0)
		_, _ = q.Push(ctx, make([][]byte, 2), queue.PushOptions{})

		k := q.NewConsumer()
		defer r.giveBack(k.Close)
		for first := true; ; first = false {
			item, err := k.Next(ctx, false)
			if err != nil {
				return
			}
			defer r.giveBack(func() { _ = item.Release(ctx) })

			if first {
				_ = item.Done(ctx)
			}
		}
	}},
	{"queue delivery", false, func(ctx context.Context, r *recipeCall) {
		k := r.queueWith(ctx, 5).NewConsumer()
		if item, err := k.TryNext(ctx); err == nil {
			_ = k.Deliver(ctx, item, 0, func(*queue.Item) error { return ctx.Err() })
		}
	}},
	{"queue worker", true, func(ctx context.Context, r *recipeCall) {
		work := func(ctx context.Context) { await.Sleep(ctx, time.Hour) }
		cmd := runner.Command{Argv: []string{"true"}, NoGuard: true, Stdin: leasedCommand{work: work}}
		_ = r.queueWith(ctx, 1).Work(ctx, cmd, queue.WorkOptions{Jobs: 2})
	}},
	{"election.Follow", false, func(ctx context.Context, r *recipeCall) {
		for range election.Follow(ctx, r.dial, r.path, nil) {
		}
	}},
	{"group.Follow", false, func(ctx context.Context, r *recipeCall) {
		for range group.Follow(ctx, r.dial, r.path, nil) {
		}
	}},
	{"react", true, func(ctx context.Context, r *recipeCall) {
		watcher, err := watch.Open(ctx, r.dial, watch.Options{Paths: []string{r.path}})
		if err != nil {
			return
		}
		defer watcher.Close()

		// Nothing writes to the path, so the command never starts.
		command := func([]watch.Event) runner.Command { return runner.Command{Argv: []string{"true"}} }
		_, _ = react.Run(ctx, watcher.Follow(ctx, watch.Limits{}), react.Options{Command: command})
	}},
}
