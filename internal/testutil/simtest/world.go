package simtest

import (
	"context"
	"crypto/sha1" //nolint:gosec // ZooKeeper's digest scheme
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/ops"
)

// finishTimeout is the simulated time that a client has to finish. The last fault ends long before it
// elapses.
const finishTimeout = 3 * time.Minute

// World holds the state of one simulation run: a server, its clients, and the injected faults.
type World struct {
	Dice
	// Operator is a superuser session with no faults and no latency.
	Operator *ops.Conn
	// AllowBursts disables the check for busy loops. Set it before starting a process.
	AllowBursts bool

	ctx         context.Context // canceled at the end of the run or on its first failure
	stop        context.CancelFunc
	began       time.Time
	verbose     bool // log reads too, and print the whole history on failure
	faultChance float64
	server      *server.Server
	serverKind  *serverKind
	listener    *listener
	expired     sync.Map // the set of *ops.Conn expired by Process.Expire
	clients     sync.WaitGroup
	services    sync.WaitGroup
	checkMu     sync.Mutex

	mu        sync.Mutex
	processes []*Process
	addrs     []string
	history   []string
	failure   string
}

// links maps each simulated address to its link. Addresses are never reused, because package ops remembers
// failures by address.
var (
	links       sync.Map
	lastAddress atomic.Uint32
)

func dial(ctx context.Context, addr string) (net.Conn, error) {
	l, ok := links.Load(addr)
	if !ok {
		return nil, fmt.Errorf("%s is not a simulated address", addr)
	}
	return l.(*link).dial(ctx)
}

func (w *World) register(l *link) (addr string) {
	n := lastAddress.Add(1)
	addr = fmt.Sprintf("127.%d.%d.%d:%d", byte(n>>16), byte(n>>8), byte(n), 1+n>>24)
	links.Store(addr, l)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.addrs = append(w.addrs, addr)
	return addr
}

// start starts the server and opens the Operator session.
func (w *World) start(dir string) (err error) {
	const super = "super:simulated"
	digest := sha1.Sum([]byte(super)) //nolint:gosec // as above
	w.listener = &listener{sockets: make(chan net.Conn), closed: make(chan struct{})}
	w.server, err = server.Start(server.Config{
		ID:                1,
		Peers:             []server.Peer{{ID: 1}},
		DataDir:           dir,
		Client:            w.listener,
		NoSync:            true,
		EnforceQuota:      true,
		PeerTick:          5 * time.Second,
		SuperDigest:       "super:" + base64.StdEncoding.EncodeToString(digest[:]),
		ContainerInterval: time.Second + w.Duration(2*time.Second),
		MaxTimeout:        time.Hour,
	})
	if err != nil {
		return err
	}

	addr := w.register(&link{world: w, name: "operator", server: currentZooKeeper, faultFree: true})
	w.Operator, err = ops.Dial(w.ctx, ops.Config{Servers: []string{addr}, SessionTimeout: time.Hour, Auth: []ops.Auth{{Scheme: "digest", Data: []byte(super)}}})
	w.began = time.Now()
	return err
}

// shutdown stops all processes and the server.
func (w *World) shutdown() error {
	w.stop()
	w.clients.Wait()
	w.services.Wait()

	_ = w.Operator.Close() // the server stops anyway
	err := w.server.Stop()

	time.Sleep(time.Minute) // let the goroutines of closed sessions exit
	for _, addr := range w.addrs {
		links.Delete(addr)
	}
	return err
}

// Now returns the simulated time since the start of the run.
func (w *World) Now() time.Duration { return time.Since(w.began) }

// Logf adds a line to the history, the event log that is printed if the run fails.
func (w *World) Logf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() == nil {
		w.history = append(w.history, fmt.Sprintf("%8.3f ", w.Now().Seconds())+fmt.Sprintf(format, args...))
	}
}

// Failf aborts the run because a guarantee was violated. It does nothing if the run is already over.
func (w *World) Failf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() == nil {
		w.failure = fmt.Sprintf("at %.3f s, ", w.Now().Seconds()) + fmt.Sprintf(format, args...)
		w.stop()
	}
}

// Must fails the run if err, the result of an operator request, is not nil.
func (w *World) Must(err error) {
	if err != nil {
		w.Failf("the operator fails: %v", err)
	}
}

// WithCheckLock calls f under a mutex that protects the state shared by the scenario's assertions.
func (w *World) WithCheckLock(f func()) {
	w.checkMu.Lock()
	defer w.checkMu.Unlock()
	f()
}

func (w *World) allProcesses() []*Process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.processes)
}

func (w *World) newRand() *rand.Rand { return rand.New(rand.NewPCG(w.Rand.Uint64(), 0)) }

func (w *World) spawn(group *sync.WaitGroup, name string, after time.Duration, f func(context.Context, *Process)) *Process {
	l := &link{world: w, name: name, server: w.serverKind, latencyRand: w.newRand(), faultRand: w.newRand(), faultsLeft: maxRequestFaults}
	p := &Process{Dice: Dice{w.newRand()}, Name: name, world: w, link: l, addr: w.register(l)}

	w.mu.Lock()
	w.processes = append(w.processes, p)
	w.mu.Unlock()

	group.Go(func() {
		defer p.done.Store(true)
		if await.Sleep(w.ctx, after) {
			f(w.ctx, p)
		}
	})
	return p
}

// StartClient starts a process after a delay. The process must finish by itself once the faults are over.
func (w *World) StartClient(name string, after time.Duration, f func(context.Context, *Process)) *Process {
	return w.spawn(&w.clients, name, after, func(ctx context.Context, p *Process) {
		limit := time.AfterFunc(finishTimeout, func() { w.Failf("%s neither continues nor fails, although the faults are over", name) })
		defer limit.Stop()
		f(ctx, p)
	})
}

// StartService starts a process after a delay. Unlike a client, it need not finish by itself; its context is
// canceled at the end of the run.
func (w *World) StartService(name string, after time.Duration, f func(context.Context, *Process)) *Process {
	return w.spawn(&w.services, name, after, f)
}

// Schedule calls f in a new goroutine after a delay. It is used for faults and for actions through
// w.Operator.
func (w *World) Schedule(after time.Duration, f func(context.Context)) {
	w.clients.Go(func() {
		if await.Sleep(w.ctx, after) {
			f(w.ctx)
		}
	})
}

// Wait blocks until all clients and scheduled actions have finished. It does not wait for services.
func (w *World) Wait() { w.clients.Wait() }

// Eventually polls until unmet returns "". After finishTimeout, it fails the run with the text that unmet
// returned.
func (w *World) Eventually(unmet func() string) {
	for limit := time.Now().Add(finishTimeout); ; {
		text := unmet()
		if text != "" && time.Now().After(limit) {
			w.Failf("%s", text)
		}
		if text == "" || !await.Sleep(w.ctx, 2*time.Second) {
			return
		}
	}
}

// AwaitFaultsOver blocks until all faults are over and the sessions that they broke have expired.
func (w *World) AwaitFaultsOver() { await.Sleep(w.ctx, FaultWindow+4*SessionTimeout-w.Now()) }

// reportedHistoryLines is the number of most recent history lines in a failure report. Earlier lines are
// included only if they describe a fault.
const reportedHistoryLines = 30

func (w *World) report() string {
	var lines []string
	for i, line := range w.history {
		if w.verbose || i >= len(w.history)-reportedHistoryLines || strings.Contains(line, "FAULT") {
			lines = append(lines, line)
		}
	}
	return w.failure + "\n" + strings.Join(lines, "\n")
}
