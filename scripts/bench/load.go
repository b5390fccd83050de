package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// Parameters of the generated load.
const (
	connections = 6   // spread over the servers
	inFlight    = 256 // operations at once, spread over the connections
	valueSize   = 100 // bytes of each value
	hotNodes    = 16  // znodes per worker that are used for set and get
)

// sessionTimeout is the session timeout that most of this program's clients request. It is long so that
// sessions survive on a busy machine.
const sessionTimeout = 30 * time.Second

// operation is the type of request that the load generator sends.
type operation string

const (
	opCreate operation = "create"
	opSet    operation = "set"
	opGet    operation = "get"
	opDelete operation = "delete"
)

// loadConcurrency is the number of connections and workers that generate load. Each worker keeps one request
// in flight.
type loadConcurrency struct{ connections, workers int }

// loadGenerator puts load on an ensemble and counts acknowledged requests.
type loadGenerator struct {
	sessions []*pipelinedSession
	workers  []*worker
	root     string
	value    []byte
}

// worker performs operations sequentially within its own subtree.
type worker struct {
	dir      string
	hotCount int // number of long-lived ("hot") znodes, which opSet and opGet use
	created  int // number of znodes created by opCreate
	deleted  int // number of znodes deleted by opDelete, oldest first

	started int   // number of requests sent in the current run
	task    *task // most recent request
	xid     int32
	sent    time.Time
}

func (w *worker) hotPath(i int) string  { return fmt.Sprintf("%s/hot-%d", w.dir, i) }
func (w *worker) nodePath(i int) string { return fmt.Sprintf("%s/%d", w.dir, i) }

// newGenerator opens connections to the servers round-robin, and creates each worker's subtree.
func newGenerator(ctx context.Context, servers []string, sh loadConcurrency) (_ *loadGenerator, err error) {
	g := &loadGenerator{root: fmt.Sprintf("/bench-%d", time.Now().UnixNano()), value: slices.Repeat([]byte("v"), valueSize)}
	defer func() {
		if err != nil {
			g.close()
		}
	}()

	for i := range sh.connections {
		s, err := newPipelinedSession(ctx, servers[i%len(servers)])
		if err != nil {
			return nil, err
		}
		g.sessions = append(g.sessions, s)
	}

	if err := g.sessions[0].runOne(createTask(g.root, nil)); err != nil {
		return nil, err
	}
	for i := range sh.workers {
		w := &worker{dir: fmt.Sprintf("%s/%03d", g.root, i)}
		g.workers = append(g.workers, w)
		s := g.sessions[i%len(g.sessions)]
		s.workers = append(s.workers, w)
	}

	_, err = g.runWorkers(ctx, func(w *worker) *task {
		switch {
		case w.started == 0:
			return createTask(w.dir, nil)
		case w.hotCount < hotNodes:
			w.hotCount++
			return createTask(w.hotPath(w.hotCount-1), g.value)
		}
		return nil
	})
	return g, err
}

func (g *loadGenerator) close() {
	for _, s := range g.sessions {
		s.closeSession()
		s.disconnect()
	}
}

func createTask(path string, value []byte) *task {
	return &task{wire.OpCreate, path, &wire.CreateRequest{Path: path, Data: value, ACL: wire.WorldACL()}}
}

func deleteTask(path string) *task {
	return &task{wire.OpDelete, path, &wire.DeleteRequest{Path: path, Version: -1}}
}

// next returns the next operation of a worker, or nil if there is nothing left to do.
func (g *loadGenerator) next(w *worker, op operation) *task {
	switch op {
	case opCreate:
		w.created++
		return createTask(w.nodePath(w.created-1), g.value)
	case opDelete:
		if w.deleted == w.created {
			return nil
		}
		w.deleted++
		return deleteTask(w.nodePath(w.deleted - 1))
	case opSet:
		path := w.hotPath(w.started % hotNodes)
		return &task{wire.OpSetData, path, &wire.SetDataRequest{Path: path, Data: g.value, Version: -1}}
	default:
		path := w.hotPath(w.started % hotNodes)
		return &task{wire.OpGetData, path, &wire.PathWatchRequest{Path: path}}
	}
}

// timings holds the total duration and the request latencies of one run of the load generator.
type timings struct {
	elapsed time.Duration
	times   []time.Duration // latency of each operation, sorted
}

func (t *timings) rate() float64      { return float64(len(t.times)) / t.elapsed.Seconds() }
func (t *timings) p50() time.Duration { return quantile(t.times, 0.50) }
func (t *timings) p99() time.Duration { return quantile(t.times, 0.99) }

// run makes every worker repeat op for the given duration. All workers stop as soon as one has no znodes left
// to delete, because lower concurrency would distort the result. The elapsed time extends to the last reply.
func (g *loadGenerator) run(ctx context.Context, op operation, length time.Duration) (*timings, error) {
	var over atomic.Bool
	timer := time.AfterFunc(length, func() { over.Store(true) })
	defer timer.Stop()

	t, err := g.runWorkers(ctx, func(w *worker) *task {
		if over.Load() {
			return nil
		}
		next := g.next(w, op)
		if next == nil {
			over.Store(true)
		}
		return next
	})

	if err == nil && len(t.times) == 0 {
		err = fmt.Errorf("%s: nothing was done in %v", op, length)
	}
	return t, err
}

// clear deletes the generator's znodes, so that they do not affect later measurements.
func (g *loadGenerator) clear(ctx context.Context) error {
	_, err := g.runWorkers(ctx, func(w *worker) *task {
		switch dir := w.dir; {
		case w.deleted < w.created:
			return g.next(w, opDelete)
		case w.hotCount > 0:
			w.hotCount--
			return deleteTask(w.hotPath(w.hotCount))
		case dir != "":
			w.dir = ""
			return deleteTask(dir)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return g.sessions[0].runOne(deleteTask(g.root))
}

// runWorkers has all workers run tasks from next until it returns nil, a task fails or ctx is cancelled.
func (g *loadGenerator) runWorkers(ctx context.Context, next func(*worker) *task) (*timings, error) {
	var ncs []net.Conn
	for _, s := range g.sessions {
		ncs = append(ncs, s.conn)
	}
	stop := context.AfterFunc(ctx, func() {
		for _, nc := range ncs {
			_ = nc.Close() // unblocks pending reads and writes
		}
	})
	defer stop()

	errs := make([]error, len(g.sessions))
	var failed atomic.Bool
	began := time.Now()
	var wg sync.WaitGroup
	for i, s := range g.sessions {
		wg.Go(func() {
			errs[i] = s.run(func(w *worker) *task {
				if failed.Load() {
					return nil
				}
				return next(w)
			})
			if errs[i] != nil {
				failed.Store(true)
			}
		})
	}
	wg.Wait()
	t := &timings{elapsed: time.Since(began)}

	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err := firstError(errs); err != nil {
		return nil, err
	}

	for _, s := range g.sessions {
		t.times = append(t.times, s.times...)
	}
	slices.Sort(t.times)
	return t, nil
}

// firstError returns the first non-nil error, annotated with the number of other errors.
func firstError(errs []error) error {
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(errs) < 2 {
		return errors.Join(errs...)
	}
	return fmt.Errorf("%w (and %d more failed)", errs[0], len(errs)-1)
}
