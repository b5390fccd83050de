//go:build linux || darwin

package costtest

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/meter"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
)

// These are simulated times. A session checks its watches at a random time in its first 48 to 60 seconds, and
// again after 96 seconds or more. The idle minute contains the first check, and the event is over before the second,
// so the counts do not depend on chance.
const (
	roundTrip     = 50 * time.Millisecond
	startInterval = 43 * time.Millisecond // between two clients; prime, so that their timers do not coincide
	startupTime   = 12 * time.Second      // after the last start; puts the event between two waves of queue polls
	idleTime      = time.Minute
	reactionLimit = time.Minute
	cleanupTime   = 10 * roundTrip // the requests in this period after the last reaction still count
)

// mode is the way in which the clients of a fleet run.
type mode string

const (
	sessions mode = "sessions" // Go functions, each with its own session
	oneConn  mode = "one Conn" // Go functions in goroutines that share a session
	script   mode = "script"   // commands without a terminal
	terminal mode = "terminal" // commands that are typed at a terminal
	xargs    mode = "xargs"    // commands with a terminal for their output, but a redirected stdin
)

// fleet is a number of identical clients in a simulation. Its methods report errors by failing the simulation.
type fleet struct {
	ctx    context.Context
	w      *sim.World
	client client
	mode   mode
	size   int
	tty    *os.File

	holdsLeases bool          // the clients run jobs while the fleet is idle, so they may send heartbeats
	signal      chan struct{} // closing it starts one-time operations, and makes the jobs finish

	members   int
	processes []*sim.Process // the processes whose requests count
	shared    *ops.Conn      // the session of all members in the mode oneConn
	counters  sync.Map       // the *counter.Counter of each session

	mu        sync.Mutex
	reactions []time.Time

	// The results of measure. The loads are in the order of processes.
	cost                  cost
	operations            int
	idleLoads, eventLoads []meter.Load
}

func newFleet(ctx context.Context, w *sim.World, c client, m mode, size int, tty *os.File) *fleet {
	w.AllowBursts = true // the budgets are stricter than the simulator's check for busy loops
	return &fleet{ctx: ctx, w: w, client: c, mode: m, size: size, tty: tty, signal: make(chan struct{})}
}

// member is one client of a fleet.
type member struct {
	*fleet
	*sim.Process
}

// memberName returns the name of the i-th member.
func memberName(i int) string { return fmt.Sprintf("member%03d", i) }

// start starts n more clients, one after the other.
func (f *fleet) start(n int) {
	if f.mode == oneConn && f.shared == nil {
		var p *sim.Process
		p, f.shared = f.connect("service", roundTrip)
		f.processes = append(f.processes, p)
	}

	for range n {
		// Slightly different latencies order the requests that the scheduler would otherwise order at random.
		latency := roundTrip + time.Duration(f.members)*time.Microsecond
		p := f.w.StartService(memberName(f.members), 0, func(ctx context.Context, p *sim.Process) {
			p.FixRoundTrip(latency)
			if err := f.client(ctx, member{f, p}); err != nil {
				f.w.Failf("%s failed: %v", p.Name, err)
			}
		})

		f.members++
		f.processes = append(f.processes, p)
		f.sleep(startInterval)
	}
}

// connect opens a session that lasts until the end of the simulation.
func (f *fleet) connect(name string, latency time.Duration) (*sim.Process, *ops.Conn) {
	dialed := make(chan *ops.Conn)
	p := f.w.StartService(name, 0, func(ctx context.Context, p *sim.Process) {
		p.FixRoundTrip(latency)
		c, err := dial(context.WithoutCancel(ctx), p)
		if err != nil {
			panic(err) // the network has no faults
		}
		defer c.Close()

		dialed <- c
		<-ctx.Done()
	})
	return p, <-dialed
}

// dial opens a session with the timeout that the commands use, which determines the rate of heartbeats and polls.
func dial(ctx context.Context, p *sim.Process) (*ops.Conn, error) {
	return ops.Dial(ctx, ops.Config{Servers: []string{p.Addr()}, SessionTimeout: ops.DefaultSessionTimeout})
}

// outsider opens a session that has almost no latency, and whose requests do not count.
func (f *fleet) outsider() *ops.Conn {
	_, c := f.connect("outsider", time.Microsecond)
	return c
}

// react records that a client has reacted to the event.
func (f *fleet) react() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reactions = append(f.reactions, time.Now())
}

// takeReactions returns the times of the reactions since the last call.
func (f *fleet) takeReactions() (times []time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	times, f.reactions = f.reactions, nil
	return times
}

// takeLoads returns the load of each process since the last call, and the sum.
func (f *fleet) takeLoads() (loads []meter.Load, sum meter.Load) {
	for _, p := range f.processes {
		load := p.TakeLoad()
		loads = append(loads, load)
		sum = sum.Plus(load)
	}
	return loads, sum
}

// measure counts the cost of an idle minute, and then the cost of event, which must cause exactly n reactions.
func (f *fleet) measure(n int, event func()) {
	f.sleep(startupTime)
	f.takeLoads()
	f.takeReactions()

	f.measureIdleMinute()
	f.measureEvent(n, event)
}

func (f *fleet) measureIdleMinute() {
	f.sleep(idleTime)

	var sum meter.Load
	f.idleLoads, sum = f.takeLoads()
	f.cost.idle = sum.Reads + sum.Writes + sum.Heartbeats

	// Every server has to log a transaction, so an idle client may send one only to keep a lease.
	f.wantAtMost("writes in an idle minute", sum.Writes-sum.Syncs, 0)
	if !f.holdsLeases {
		f.wantAtMost("heartbeats in an idle minute", sum.Heartbeats, 0)
	}
	f.wantAtMost("reactions before the event", len(f.takeReactions()), 0)
}

func (f *fleet) measureEvent(n int, event func()) {
	began := time.Now()
	event()

	var times []time.Time
	for len(times) < n && time.Since(began) < reactionLimit && f.sleep(roundTrip) {
		times = append(times, f.takeReactions()...)
	}
	f.sleep(cleanupTime)

	times = append(times, f.takeReactions()...)
	if len(times) != n {
		f.w.Failf("reactions to the event: got %d, want %d", len(times), n)
		return
	}

	var sum meter.Load
	f.eventLoads, sum = f.takeLoads()
	f.operations = n
	f.cost.requests = sum.Reads + sum.Writes
	f.cost.roundTrips = int(times[n-1].Sub(began) / roundTrip)
}

func (f *fleet) sleep(d time.Duration) bool { return await.Sleep(f.ctx, d) }

func (f *fleet) wantAtMost(what string, got, limit int) {
	if got > limit {
		f.w.Failf("%s: got %d, want at most %d", what, got, limit)
	}
}
