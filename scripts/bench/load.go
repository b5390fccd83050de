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

	"github.com/zooctl/zooctl/ops/wire"
)

// Parameters of the generated load.
const (
	connections = 6   // spread over the servers
	inFlight    = 256 // operations at once, spread over the connections
	valueSize   = 100 // bytes of each value
	hotNodes    = 16  // znodes per worker that are used for set and get
)

// sessionTimeout is the session timeout that clients request. It is long so that sessions survive on a busy
// machine.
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
type loadShape struct{ connections, workers int }

// generator puts load on an ensemble and counts acknowledged requests.
type generator struct {
	streams []*stream
	workers []*worker
	root    string
	value   []byte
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

func (w *worker) hot(i int) string  { return fmt.Sprintf("%s/hot-%d", w.dir, i) }
func (w *worker) node(i int) string { return fmt.Sprintf("%s/%d", w.dir, i) }

// newGenerator opens connections to the servers round-robin, and creates each worker's subtree.
func newGenerator(ctx context.Context, servers []string, sh loadShape) (_ *generator, err error) {
	g := &generator{root: fmt.Sprintf("/bench-%d", time.Now().UnixNano()), value: slices.Repeat([]byte("v"), valueSize)}
	defer func() {
		if err != nil {
			g.close()
		}
	}()
	for i := range sh.connections {
		s, err := newStream(ctx, servers[i%len(servers)])
		if err != nil {
			return nil, err
		}
		g.streams = append(g.streams, s)
	}
	if err := g.streams[0].runOne(createTask(g.root, nil)); err != nil {
		return nil, err
	}
	for i := range sh.workers {
		w := &worker{dir: fmt.Sprintf("%s/%03d", g.root, i)}
		g.workers = append(g.workers, w)
		s := g.streams[i%len(g.streams)]
		s.workers = append(s.workers, w)
	}
	_, err = g.runWorkers(ctx, func(w *worker) *task {
		switch {
		case w.started == 0:
			return createTask(w.dir, nil)
		case w.hotCount < hotNodes:
			w.hotCount++
			return createTask(w.hot(w.hotCount-1), g.value)
		}
		return nil
	})
	return g, err
}

func (g *generator) close() {
	for _, s := range g.streams {
		s.closeSession()
		s.hangUp()
	}
}

func createTask(path string, value []byte) *task {
	return &task{wire.OpCreate, path, &wire.CreateRequest{Path: path, Data: value, ACL: wire.WorldACL()}}
}

func deleteTask(path string) *task {
	return &task{wire.OpDelete, path, &wire.DeleteRequest{Path: path, Version: -1}}
}

// next returns the next operation of a worker, or nil if there is nothing left to do.
func (g *generator) next(w *worker, op operation) *task {
	switch op {
	case opCreate:
		w.created++
		return createTask(w.node(w.created-1), g.value)
	case opDelete:
		if w.deleted == w.created {
			return nil
		}
		w.deleted++
		return deleteTask(w.node(w.deleted - 1))
	case opSet:
		path := w.hot(w.started % hotNodes)
		return &task{wire.OpSetData, path, &wire.SetDataRequest{Path: path, Data: g.value, Version: -1}}
	default:
		path := w.hot(w.started % hotNodes)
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
func (g *generator) run(ctx context.Context, op operation, length time.Duration) (*timings, error) {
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
func (g *generator) clear(ctx context.Context) error {
	_, err := g.runWorkers(ctx, func(w *worker) *task {
		switch dir := w.dir; {
		case w.deleted < w.created:
			return g.next(w, opDelete)
		case w.hotCount > 0:
			w.hotCount--
			return deleteTask(w.hot(w.hotCount))
		case dir != "":
			w.dir = ""
			return deleteTask(dir)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return g.streams[0].runOne(deleteTask(g.root))
}

// runWorkers has all workers run tasks from next until it returns nil, a task fails or ctx is cancelled.
func (g *generator) runWorkers(ctx context.Context, next func(*worker) *task) (*timings, error) {
	var ncs []net.Conn
	for _, s := range g.streams {
		ncs = append(ncs, s.nc)
	}
	stop := context.AfterFunc(ctx, func() {
		for _, nc := range ncs {
			_ = nc.Close() // unblocks pending reads and writes
		}
	})
	defer stop()
	errs := make([]error, len(g.streams))
	var failed atomic.Bool
	began := time.Now()
	var wg sync.WaitGroup
	for i, s := range g.streams {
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
	for _, s := range g.streams {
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
