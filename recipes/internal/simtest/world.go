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
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
)

// patience is how long clients have to finish, from the start of a run. The last fault ends long before.
const patience = 3 * time.Minute

// World is one run: a server, its clients, and their faults.
type World struct {
	Dice
	// Operator is a session that has all permissions, meets no fault, and whose requests take no time.
	Operator *ops.Conn

	ctx         context.Context // ends with the run, or at its first failure
	stop        context.CancelFunc
	began       time.Time
	verbose     bool // the history has the reads, too
	faultChance float64
	server      *server.Server
	listener    *listener
	expired     sync.Map // of *ops.Conn
	clients     sync.WaitGroup
	background  sync.WaitGroup
	checks      sync.Mutex

	mu        sync.Mutex
	processes []*Process
	addrs     []string
	history   []string
	failure   string
}

// links has the link of every address. No address is used twice, because package ops remembers failures by address.
var (
	links       sync.Map
	lastAddress atomic.Uint32
)

func dial(ctx context.Context, addr string) (net.Conn, error) {
	l, ok := links.Load(addr)
	if !ok {
		return nil, fmt.Errorf("%s is no simulated address", addr)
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

// start starts the server and the session of the operator.
func (w *World) start(dir string) (err error) {
	const super = "super:simulated"
	digest := sha1.Sum([]byte(super)) //nolint:gosec // as above
	w.listener = &listener{sockets: make(chan net.Conn), closed: make(chan struct{})}
	w.server, err = server.Start(server.Config{
		ID: 1, Peers: []server.Peer{{ID: 1}}, DataDir: dir, Client: w.listener, NoSync: true, PeerTick: 5 * time.Second,
		SuperDigest: "super:" + base64.StdEncoding.EncodeToString(digest[:]), ContainerInterval: time.Second + w.Duration(2*time.Second), MaxTimeout: time.Hour,
	})
	if err != nil {
		return err
	}
	addr := w.register(&link{world: w, name: "operator", perfect: true})
	w.Operator, err = ops.Dial(w.ctx, ops.Config{Servers: []string{addr}, SessionTimeout: time.Hour, Auth: []ops.Auth{{Scheme: "digest", Data: []byte(super)}}})
	w.began = time.Now()
	return err
}

// end ends all processes and the server.
func (w *World) end() error {
	w.stop()
	w.clients.Wait()
	w.background.Wait()
	_ = w.Operator.Close() // the server stops anyway
	err := w.server.Stop()
	time.Sleep(time.Minute) // closed sessions end their goroutines a little later
	for _, addr := range w.addrs {
		links.Delete(addr)
	}
	return err
}

// Now returns the simulated time since the start of the run.
func (w *World) Now() time.Duration { return time.Since(w.began) }

// Logf adds a line to the history.
func (w *World) Logf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() == nil {
		w.history = append(w.history, fmt.Sprintf("%8.3f ", w.Now().Seconds())+fmt.Sprintf(format, args...))
	}
}

// Failf ends the run because a promise is broken. It does nothing after the end.
func (w *World) Failf(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() == nil {
		w.failure = fmt.Sprintf("at %.3f s, ", w.Now().Seconds()) + fmt.Sprintf(format, args...)
		w.stop()
	}
}

// Must fails the run if the operator has got an error.
func (w *World) Must(err error) {
	if err != nil {
		w.Failf("the operator fails: %v", err)
	}
}

// Check calls f while no other such call runs. Processes use it for the state that their checks share.
func (w *World) Check(f func()) {
	w.checks.Lock()
	defer w.checks.Unlock()
	f()
}

func (w *World) allProcesses() []*Process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.processes)
}

func (w *World) newRand() *rand.Rand { return rand.New(rand.NewPCG(w.Rand.Uint64(), 0)) }

func (w *World) spawn(group *sync.WaitGroup, name string, after time.Duration, f func(context.Context, *Process)) *Process {
	l := &link{world: w, name: name, delays: w.newRand(), faults: w.newRand(), faultsLeft: maxFaultsAtRequests}
	p := &Process{Dice: Dice{w.newRand()}, Name: name, world: w, link: l, addr: w.register(l)}
	w.mu.Lock()
	w.processes = append(w.processes, p)
	w.mu.Unlock()
	group.Go(func() {
		defer p.done.Store(true)
		if await.Pause(w.ctx, after) {
			f(w.ctx, p)
		}
	})
	return p
}

// Client starts a process after some time. It must end by itself once the faults are over.
func (w *World) Client(name string, after time.Duration, f func(context.Context, *Process)) *Process {
	return w.spawn(&w.clients, name, after, func(ctx context.Context, p *Process) {
		limit := time.AfterFunc(patience, func() { w.Failf("%s neither continues nor fails, although the faults are over", name) })
		defer limit.Stop()
		f(ctx, p)
	})
}

// Service starts a process after some time. It may run until the end of the run.
func (w *World) Service(name string, after time.Duration, f func(context.Context, *Process)) *Process {
	return w.spawn(&w.background, name, after, f)
}

// Operate calls f after some time. It is for the work of the operator.
func (w *World) Operate(after time.Duration, f func(context.Context)) {
	w.clients.Go(func() {
		if await.Pause(w.ctx, after) {
			f(w.ctx)
		}
	})
}

// Wait returns when all clients and the operator have finished.
func (w *World) Wait() { w.clients.Wait() }

// Eventually waits until unmet returns "". If the faults are long over before, its text is the failure.
func (w *World) Eventually(unmet func() string) {
	for limit := time.Now().Add(patience); ; {
		text := unmet()
		if text != "" && time.Now().After(limit) {
			w.Failf("%s", text)
		}
		if text == "" || !await.Pause(w.ctx, 2*time.Second) {
			return
		}
	}
}

// Outlast returns when all faults are over, and all sessions that they have ended are gone.
func (w *World) Outlast() { await.Pause(w.ctx, FaultTime+4*SessionTimeout-w.Now()) }

// shortHistory is the number of lines that a failure prints besides the earlier faults.
const shortHistory = 30

func (w *World) report() string {
	var lines []string
	for i, line := range w.history {
		if w.verbose || i >= len(w.history)-shortHistory || strings.Contains(line, "FAULT") {
			lines = append(lines, line)
		}
	}
	return w.failure + "\n" + strings.Join(lines, "\n")
}
