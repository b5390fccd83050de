package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
)

// reactionQuiet is how long a fleet must have been idle before the event.
const reactionQuiet = 1500 * time.Millisecond

// reaction is an event, and the fleet of processes that waits for it. A process reacts by printing a line. The
// scripts can use $path and $size, like those of a fleetRecipe.
type reaction struct {
	title     string
	setup     string // a script that runs before the processes start
	holder    string // if set, an additional process that starts first and prints a line
	command   string // one process of the fleet
	event     string // a script whose own requests are neither delayed nor counted
	oneReacts bool   // only one process reacts, instead of all
}

func reactions() []reaction {
	const (
		job      = ` -- sh -c 'echo; read _ <gate'`
		newQueue = "zooctl queue push $path x; zooctl queue pop $path"
		pushAll  = "seq $size | zooctl queue push $path --lines"
		worker   = "zooctl queue work $path" + job
		lock     = "zooctl lock run $path" + job
		permit   = "zooctl semaphore run $path --permits 1" + job
	)

	return []reaction{
		{title: "`queue work`: one item", setup: newQueue, command: worker, event: "zooctl queue push $path x", oneReacts: true},
		{title: "`queue work`: N items", setup: newQueue, command: worker, event: pushAll},
		{
			title: "`queue work`: a worker with N jobs is killed", setup: pushAll,
			holder:  `sh -c 'echo $$ >pid; exec "$@"' sh zooctl queue work $path -j $size` + job,
			command: worker, event: "kill -9 $(cat pid)",
		},
		{
			title: "`pool worker`: N tasks", setup: "zooctl pool init $path",
			command: `zooctl pool worker $path -- sh -c 'echo >&2; read _ <gate' 2>&1`, // a task's stdout is its result
			event:   "seq $size | zooctl pool submit $path --lines",
		},
		{title: "`lock run`: the holder's job ends", holder: lock, command: lock, event: "echo >gate", oneReacts: true},
		{title: "`semaphore run`: N permits are added", holder: permit, command: permit, event: "zooctl set $path $((size + 1))"},
		{title: "`group watch`: a member joins", setup: "zooctl mkdir $path", command: "zooctl group watch $path", event: "zooctl create $path/new x"},
	}
}

func reactionSizes() []int { return []int{4, 32, 100} }

// measureReactions measures each reaction with each size of the fleet.
func measureReactions(ctx context.Context, o *options, e *ensemble, f *sampleSet) (err error) {
	selected, err := regexp.Compile(o.fleets)
	if err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "zooctl-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	zooctl, err := o.installZooctl(ctx, dir)
	if err != nil {
		return err
	}

	for i, r := range reactions() {
		for _, size := range reactionSizes() {
			if !selected.MatchString(fmt.Sprint(r.title, " ", size)) {
				continue
			}

			path := fmt.Sprintf("/reaction%d-%d", i, size)
			bed := testbed{dir: dir + path, zooctl: zooctl, servers: strings.Join(e.Servers, ",")}
			waiting := &reactingFleet{size: size, path: path, bed: bed}
			if err := waiting.measureReaction(ctx, r, f); err != nil {
				return fmt.Errorf("%s with %d processes: %w", r.title, size, err)
			}
		}
	}
	return nil
}

// reactingFleet is a fleet in which each process has its own counting proxy.
type reactingFleet struct {
	fleet

	mu       sync.Mutex
	lastLine time.Time
	trips    int // the longest chain of round trips that has preceded a line
}

// reactionOutput is the stdout of one process.
type reactionOutput struct {
	fleet *reactingFleet
	proxy *countedProcess
}

func (o reactionOutput) Write(b []byte) (int, error) {
	f := o.fleet
	f.mu.Lock()
	defer f.mu.Unlock()

	f.lastLine = time.Now()
	f.trips = max(f.trips, o.proxy.roundTrips())
	return f.Write(b)
}

// measureReaction adds the time, the round trips and the requests between the event and the last reaction to samples.
func (f *reactingFleet) measureReaction(ctx context.Context, r reaction, samples *sampleSet) (err error) {
	if err := f.prepare(ctx, r.setup); err != nil {
		return err
	}
	defer f.gate.Close()

	var servers []string
	for server := range strings.SplitSeq(f.bed.servers, ",") {
		distant, stop, err := delayproxy.Start(server, countedRoundTrip/2)
		if err != nil {
			return err
		}
		defer stop()
		servers = append(servers, distant)
	}

	// The last proxy is for the holder.
	counter := newTripCounter(&f.meter, countedRoundTrip)
	proxies := make([]*countedProcess, f.size+1)
	for i := range proxies {
		if proxies[i], err = counter.addProcess(ctx, servers[i%len(servers)]); err != nil {
			return err
		}
		defer proxies[i].Close(0)
	}

	// The remaining steps report errors through f.fail, and do nothing once ctx is done.
	defer f.clients.Wait()
	ctx, f.fail = context.WithCancelCause(ctx)
	defer f.fail(nil)

	f.startWaiting(ctx, r, proxies[f.size], proxies[:f.size])
	want := int(f.lines.Load()) + f.size
	if r.oneReacts {
		want = int(f.lines.Load()) + 1
	}

	f.mu.Lock()
	f.trips = 0
	began := counter.reset()
	f.mu.Unlock()

	f.check(f.shell(ctx, r.event))
	f.awaitLines(ctx, want)

	f.mu.Lock()
	defer f.mu.Unlock()
	row := sizedRow(r.title, f.size)
	samples.add(row, seconds, f.lastLine.Sub(began).Seconds())
	samples.add(row+tripsRowSuffix, count, float64(f.trips))
	samples.add(row+requestsRowSuffix, count, float64(f.meter.Peek().Requests))
	return context.Cause(ctx)
}

// startWaiting starts the holder and then the other processes, and returns when all of them are idle.
func (f *reactingFleet) startWaiting(ctx context.Context, r reaction, holder *countedProcess, others []*countedProcess) {
	if r.holder != "" {
		f.startScript(ctx, r.holder+" &", holder.Addr(), reactionOutput{f, holder})
		f.awaitLines(ctx, 1)
		f.settle(ctx, reactionQuiet)
	}

	for _, p := range others {
		f.startScript(ctx, r.command+" &", p.Addr(), reactionOutput{f, p})
	}
	for _, p := range others {
		f.until(ctx, "the processes to connect", func() bool { return len(p.Links()) > 0 })
	}
	f.settle(ctx, reactionQuiet)
}

// reactionTable renders one table per engine, with one row per event and one column per size.
func (r *results) reactionTable(engines []string) string {
	var b strings.Builder
	sizes := reactionSizes()
	largest := sizes[len(sizes)-1]

	for _, e := range engines {
		fmt.Fprintf(&b, "\n| three servers, %s |", r.titles[e])
		for _, size := range sizes {
			fmt.Fprintf(&b, " N = %d |", size)
		}
		fmt.Fprintf(&b, " requests for N = %d |\n|%s\n", largest, strings.Repeat("---|", len(sizes)+2))

		for _, event := range reactions() {
			fmt.Fprintf(&b, "| %s |", event.title)
			for _, size := range sizes {
				row := sizedRow(event.title, size)
				fmt.Fprintf(&b, " **%s** (%s) |", formatCell(r.values[e][row+tripsRowSuffix]), formatCell(r.values[e][row]))
			}
			fmt.Fprintf(&b, " %s |\n", formatCell(r.values[e][sizedRow(event.title, largest)+requestsRowSuffix]))
		}
	}
	return b.String()
}

// sizedRow returns the name under which the results of an event in a fleet of this size are recorded.
func sizedRow(event string, size int) string { return fmt.Sprintf("%s | %d", event, size) }
