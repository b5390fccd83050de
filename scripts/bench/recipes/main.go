// Command recipes runs the workloads with which the benchmark compares zooctl's recipes with Curator's.
// Recipes.java is its counterpart.
//
// Usage: recipes PROXY SERVER
//
// The measured sessions connect to PROXY. The session that prepares znodes and pushes items for the consumers
// connects to SERVER. The program executes these commands from stdin, and prints an empty line after each:
//
//	NAME PATH WORKERS SESSIONS OPERATIONS   prepare a workload
//	run                                     perform its operations
//	close                                   close its sessions
//
// The workers are spread over the sessions. The names of the workloads are:
//
//	lock      each worker acquires and releases its own lock
//	contend   the workers acquire and release the same lock
//	permit    the workers acquire and release one of three permits
//	resign    the leader resigns, and the next one is elected
//	count     the workers increment a counter
//	push      the workers push items
//	take      the workers start to consume a full queue; it can run only once
//	deliver   an idle worker receives a new item, and works on it for 300 ms
//	burst     each idle worker receives a new item and keeps it; it can run only once
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/queue"
)

func main() {
	commands := bufio.NewScanner(os.Stdin)
	for commands.Scan() {
		serve(commands, os.Args[1], os.Args[2])
		fmt.Println()
	}
}

// serve prepares the workload of the current command, and runs it until the command "close".
func serve(commands *bufio.Scanner, proxy, server string) {
	var w workload
	var sessions int
	must(fmt.Sscan(commands.Text(), &w.name, &w.path, &w.workers, &sessions, &w.operations))

	ctx, cancel := context.WithCancel(context.Background())
	w.direct = dial(ctx, server)
	w.sessions = make([]*ops.Conn, sessions)
	concurrently(sessions, func(i int) { w.sessions[i] = dial(ctx, proxy) })

	run := w.prepare(ctx)
	fmt.Println()
	for commands.Scan() && commands.Text() == "run" {
		run()
		fmt.Println()
	}

	cancel()
	w.background.Wait()
	concurrently(sessions, func(i int) { check(w.sessions[i].Close()) })
	check(w.direct.Close())
}

type workload struct {
	name, path          string
	workers, operations int

	direct     *ops.Conn
	sessions   []*ops.Conn
	background sync.WaitGroup // consumers and candidates
}

func (w *workload) session(worker int) *ops.Conn { return w.sessions[worker%len(w.sessions)] }

// prepare returns the function that performs one run.
func (w *workload) prepare(ctx context.Context) func() {
	must(w.direct.Create(ctx, w.path, nil, ops.CreateOptions{}))
	lock := func(worker int, path string) {
		held := must(recipes.Acquire(ctx, w.session(worker), path, recipes.LockOptions{}))
		check(held.Release(ctx))
	}

	switch w.name {
	case "lock":
		own := func(worker int) string { return fmt.Sprint(w.path, "/", worker) }
		concurrently(w.workers, func(worker int) { must(w.direct.Create(ctx, own(worker), nil, ops.CreateOptions{})) })
		return w.repeat(func(worker int) { lock(worker, own(worker)) })

	case "contend":
		return w.repeat(func(worker int) { lock(worker, w.path) })

	case "permit":
		return w.repeat(func(worker int) {
			held := must(recipes.AcquirePermit(ctx, w.session(worker), w.path+"/permits", 3, recipes.LockOptions{}))
			check(held.Release(ctx))
		})

	case "resign":
		return w.campaign(ctx)

	case "count":
		counters := make(map[*ops.Conn]*counter.Counter)
		for _, c := range w.sessions {
			counters[c] = counter.New(c, w.path+"/counter", "")
		}
		return w.repeat(func(worker int) { must(counters[w.session(worker)].Add(ctx, 1)) })

	case "push":
		queues := w.openQueues()
		return w.repeat(func(worker int) { push(ctx, queues[w.session(worker)], 1) })

	case "take":
		push(ctx, w.openQueue(w.direct), w.operations)
		return func() { receive(w.consume(ctx, 0), w.operations) }

	case "deliver":
		return w.deliver(ctx, 1, 300*time.Millisecond)

	case "burst":
		return w.deliver(ctx, w.workers, time.Hour)
	}

	log.Fatalf("unknown workload %q", w.name)
	return nil
}

// repeat returns a run that divides the operations among the workers. It first performs one operation, which
// creates the recipe's znodes.
func (w *workload) repeat(operation func(worker int)) func() {
	operation(0)

	return func() {
		concurrently(w.workers, func(worker int) {
			for range w.operations / w.workers {
				operation(worker)
			}
		})
	}
}

// campaign starts the candidates, and returns a run that replaces the leader.
func (w *workload) campaign(ctx context.Context) func() {
	elected := make(chan struct{}, w.workers)
	resign := make(chan struct{})
	lead := func(ctx context.Context, _ int64) error {
		elected <- struct{}{}
		select {
		case <-resign:
		case <-ctx.Done():
		}
		return nil
	}

	for worker := range w.workers {
		w.inBackground(ctx, func() error { return election.Run(ctx, w.session(worker), w.path, fmt.Sprint(worker), lead) })
	}
	<-elected

	return func() {
		resign <- struct{}{}
		<-elected
	}
}

// deliver starts the consumers, and returns a run that pushes n items and waits until they have been received.
func (w *workload) deliver(ctx context.Context, n int, work time.Duration) func() {
	// Create the queue's znodes, but leave it empty.
	producer := w.openQueue(w.direct)
	push(ctx, producer, 1)
	check(must(producer.NewConsumer().TryNext(ctx)).Done(ctx))

	received := w.consume(ctx, work)
	return func() {
		push(ctx, producer, n)
		receive(received, n)
	}
}

// consume starts a consumer for each worker, and returns a channel that reports each item when its
// processing starts. The processing takes the time given by work.
func (w *workload) consume(ctx context.Context, work time.Duration) <-chan struct{} {
	received := make(chan struct{}, w.workers+w.operations)
	queues := w.openQueues()

	for worker := range w.workers {
		consumer := queues[w.session(worker)].NewConsumer()
		w.inBackground(ctx, func() error {
			for {
				item, err := consumer.Next(ctx, false)
				if err != nil {
					return err
				}

				received <- struct{}{}
				if !await.Sleep(ctx, work) {
					return nil
				}
				if err := item.Done(ctx); err != nil {
					return err
				}
			}
		})
	}
	return received
}

// inBackground runs f in a goroutine. f may fail only after ctx is done.
func (w *workload) inBackground(ctx context.Context, f func() error) {
	w.background.Go(func() {
		if err := f(); ctx.Err() == nil {
			check(err)
		}
	})
}

func (w *workload) openQueue(c *ops.Conn) *queue.Queue {
	return must(queue.Open(c, queue.Place{Path: w.path + "/queue"}))
}

// openQueues opens the queue once for each session.
func (w *workload) openQueues() map[*ops.Conn]*queue.Queue {
	queues := make(map[*ops.Conn]*queue.Queue)
	for _, c := range w.sessions {
		queues[c] = w.openQueue(c)
	}
	return queues
}

func push(ctx context.Context, q *queue.Queue, n int) {
	must(q.Push(ctx, slices.Repeat([][]byte{[]byte("item")}, n), queue.PushOptions{}))
}

func receive(c <-chan struct{}, n int) {
	for range n {
		<-c
	}
}

func dial(ctx context.Context, server string) *ops.Conn {
	return must(ops.Dial(ctx, ops.Config{Servers: []string{server}, ConnectTimeout: time.Minute}))
}

func concurrently(n int, f func(int)) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { f(i) })
	}
	wg.Wait()
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

// check exits if there is an error, because a failed operation invalidates the measurement.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
