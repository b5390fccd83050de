package load

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/zooctl/zooctl/ops"
)

// worker sends benchmark requests on one connection, with one request in flight at a time.
type worker struct {
	run         *run
	conn        *ops.Conn
	random      *rand.Rand
	totalWeight int // sum of the weights in the plan's Mix

	namePrefix  string // name prefix of the znodes that the worker creates
	createCount int
	createdPath string // znode created and not yet deleted, or ""
}

func newWorker(r *run, conn *ops.Conn, number int) *worker {
	w := &worker{run: r, conn: conn, random: rand.New(rand.NewPCG(1, uint64(number))), namePrefix: fmt.Sprintf("w%d", number)}
	for _, s := range r.plan.Mix {
		w.totalWeight += s.Weight
	}
	return w
}

// pickOp chooses the next request type at random, weighted by the plan's Mix. It returns Delete instead of
// Create if the worker has not yet deleted its last znode.
func (w *worker) pickOp() Op {
	n := w.random.IntN(w.totalWeight)
	for _, s := range w.run.plan.Mix {
		n -= s.Weight
		if n < 0 {
			if s.Op == Create && w.createdPath != "" {
				return Delete
			}
			return s.Op
		}
	}
	return w.run.plan.Mix[0].Op
}

func (w *worker) send(ctx context.Context, op Op) error {
	f := w.run.fixture
	switch op {
	case Get:
		_, _, err := w.conn.Get(ctx, f.randomPath(w.random))
		return err
	case Set:
		_, err := w.conn.Set(ctx, f.randomPath(w.random), f.randomValue(w.random), ops.Any)
		return err
	case Exists:
		_, _, err := w.conn.Exists(ctx, f.randomPath(w.random))
		return err
	case List:
		_, _, err := w.conn.Children(ctx, f.parentPath)
		return err
	case Delete:
		path := w.createdPath
		w.createdPath = "" // even on failure, since closing the session deletes the znode
		return w.conn.Delete(ctx, path, ops.Any)
	}

	w.createCount++
	path := fmt.Sprintf("%s/%s-%d", f.parentPath, w.namePrefix, w.createCount)
	_, err := w.conn.Create(ctx, path, f.randomValue(w.random), f.createOpts)
	if err == nil {
		w.createdPath = path
	}
	return err
}
