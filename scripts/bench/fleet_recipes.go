package main

import (
	"context"
	"fmt"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/group"
)

// fleetRecipe describes how to measure one recipe. Its scripts can use $path and $size, and a client's command
// can also use its number, $i.
type fleetRecipe struct {
	title, operation string
	setup            string                                           // a script that runs before the clients start
	command          string                                           // one client process
	session          func(ctx context.Context, f *fleet, i int) error // if set, the clients are goroutines instead
	readyLines       func(size int) int                               // the number of lines after which the fleet is ready

	// operate performs one operation and returns the number of lines that it causes. If it is nil, the operation
	// is a client's whole life, apart from the idle time.
	operate   func(context.Context, *fleet) int
	neverIdle bool // the clients work continuously, and each line is one operation
}

// The size of the fleets that use the Go API, and the number of sessions in a group that watch instead of joining.
const (
	apiSessions = 2000
	apiWatchers = 100
)

func (r fleetRecipe) sizes() []int {
	if r.session != nil {
		return []int{apiSessions}
	}
	return []int{20, 200}
}

// inKazoo returns the same measurement for a recipe in fleet.py.
func (r fleetRecipe) inKazoo(class, recipe string) fleetRecipe {
	r.title = "kazoo's " + class
	r.command = `"$repository/.cache/venv/bin/python" "$repository/scripts/bench/fleet/fleet.py" ` + recipe + " $path $size"
	return r
}

func fleetRecipes() []fleetRecipe {
	const job = ` -- sh -c 'echo; read _ <gate'`
	exactly := func(n int) func(int) int { return func(int) int { return n } }
	onePerClient := func(size int) int { return size }
	handOver := func(_ context.Context, f *fleet) int {
		f.finishJobs(1)
		return 1
	}
	run := func(script string, lines func(int) int) func(context.Context, *fleet) int {
		return func(ctx context.Context, f *fleet) int {
			f.check(f.shell(ctx, script))
			return lines(f.size)
		}
	}
	join := func(lines int) func(context.Context, *fleet) int {
		return func(ctx context.Context, f *fleet) int {
			f.start(ctx, 1)
			f.until(ctx, "the new client", func() bool { return len(f.proxy.Links()) >= f.started })
			return lines
		}
	}
	createChildren := func(n string) string { return `seq -f "create -p $path/host%g x" ` + n + " | zooctl shell" }

	lock := fleetRecipe{title: "`lock run`", operation: "hand-over", command: "zooctl lock run $path" + job, readyLines: exactly(1), operate: handOver}
	elect := fleetRecipe{title: "`elect run`", operation: "hand-over", command: "zooctl elect run $path" + job, readyLines: exactly(1), operate: handOver}
	permits := fleetRecipe{title: "`semaphore run`", operation: "hand-over", command: "zooctl semaphore run $path --permits 3" + job, readyLines: exactly(3), operate: handOver}
	barrier := fleetRecipe{title: "`barrier run`", operation: "member", command: "zooctl barrier run $path -n $size" + job, readyLines: onePerClient}
	member := fleetRecipe{title: "`group join`", operation: "member", command: "zooctl group join $path host$i" + job, readyLines: onePerClient}
	watcher := fleetRecipe{
		title: "`group watch`", operation: "join", setup: createChildren("$size"), command: "zooctl group watch $path",
		readyLines: func(size int) int { return size * size }, operate: run("zooctl create $path/new$$ x", onePerClient),
	}
	queue := fleetRecipe{
		title: "`queue work`", operation: "item", setup: "zooctl queue push $path x", command: "zooctl queue work $path -- echo",
		readyLines: exactly(1), operate: run("zooctl queue push $path x", exactly(1)),
	}

	return []fleetRecipe{
		lock, lock.inKazoo("Lock", "lock"),
		elect, elect.inKazoo("Election", "election"),
		permits, permits.inKazoo("Semaphore", "semaphore"),
		barrier, barrier.inKazoo("DoubleBarrier", "barrier"),
		{title: "`barrier run --halt`", operation: "member", command: "zooctl barrier run $path -n $size --halt" + job, readyLines: onePerClient},
		member, member.inKazoo("Party", "party"),
		watcher, watcher.inKazoo("ChildrenWatch", "watch"),
		{
			title: "`mirror`, 50 znodes", operation: "change", setup: createChildren("50"), command: "zooctl mirror $path copy$i -- echo",
			readyLines: onePerClient, operate: run("zooctl set $path/host1 $$", onePerClient),
		},
		{title: "`pool shard`, 64 keys", operation: "join", command: "zooctl pool shard $path $(seq 64) --name host$i" + job, readyLines: exactly(64), operate: join(0)},
		queue, queue.inKazoo("LockingQueue", "queue"),
		{
			title: "`queue work`, 9,000 jobs of 15 s", operation: "item", setup: "seq 9000 | zooctl queue push $path --lines",
			command: "zooctl queue work $path -- sh -c 'echo; sleep 15'", readyLines: func(size int) int { return 2 * size }, neverIdle: true,
		},
		{
			title: "`pool worker`", operation: "task", setup: "zooctl pool init $path", command: "zooctl pool worker $path -- true",
			readyLines: exactly(0), operate: run("zooctl pool submit $path x; zooctl pool wait $path", exactly(0)),
		},
		{
			title: fmt.Sprintf("Go API, group with %d watchers", apiWatchers), operation: "join", session: groupSession,
			readyLines: func(size int) int { return apiWatchers * (size - apiWatchers) }, operate: join(apiWatchers),
		},
		{title: "Go API, election", operation: "hand-over", session: candidateSession, readyLines: exactly(1), operate: handOver},
	}
}

func (f *fleet) dial(ctx context.Context, seen int64) (*ops.Conn, error) {
	return ops.Dial(ctx, ops.Config{Servers: []string{f.proxy.Addr()}, ConnectTimeout: ensembleTimeout, Seen: seen})
}

func groupSession(ctx context.Context, f *fleet, i int) error {
	if f.size-apiWatchers <= i && i < f.size {
		for _, err := range group.Follow(ctx, f.dial, f.path, nil) {
			f.check(err)
			f.lines.Add(1)
		}
		return nil
	}

	c, err := f.dial(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()

	member := group.Member{ID: fmt.Sprint("host", i)}
	return member.Stay(ctx, c, f.path)
}

func candidateSession(ctx context.Context, f *fleet, _ int) error {
	c, err := f.dial(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()

	held, err := recipes.Acquire(ctx, c, f.path, recipes.LockOptions{Kind: recipes.Latch})
	if err != nil {
		return err
	}
	f.lines.Add(1)

	defer context.AfterFunc(ctx, func() { f.finishJobs(1) })()
	if _, err := f.gate.Read(make([]byte, 1)); err != nil {
		return err
	}
	return held.Release(ctx)
}
