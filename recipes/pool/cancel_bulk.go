package pool

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

const (
	// maxTasksPerCancelRound limits the payloads that are in memory at a time.
	maxTasksPerCancelRound = 2000

	// maxTasksPerCancelBatch limits the tasks in one transaction. If a worker takes one of them, all have to be
	// canceled separately.
	maxTasksPerCancelBatch = 64
)

// bulkCancel is the state of one call of CancelAll. It optimistically cancels tasks in batches, assuming that they
// have not moved since the assignments were listed. The tasks of a failed batch are then canceled separately.
type bulkCancel struct {
	pool
	ids      []string
	workerOf map[string]string // by task ID; waiting tasks are missing
	results  []cancelResult    // in the order of ids
}

// cancelBatch is a transaction that cancels several tasks.
type cancelBatch struct {
	tasks []int // indexes of ids
	ops   []wire.MultiOp
	err   error
}

// run cancels the tasks stage by stage. It stops after an error that affects all tasks, and returns that error.
func (b *bulkCancel) run(ctx context.Context, stages [][]int) error {
	isOutage := func(err error) bool { return b.affectsAllTasks(ctx, err) }

	for _, stage := range stages {
		for round := range slices.Chunk(stage, maxTasksPerCancelRound) {
			before := b.conn.Seen()
			if err := b.cancelInBatches(ctx, round, before); err != nil {
				return err
			}
			if err := b.cancelStage(ctx, b.ids, round, b.results, before, isOutage); err != nil {
				return err
			}
		}
	}
	return nil
}

// cancelInBatches settles as many of the tasks as it can. It fails only if there is no point in trying the others
// separately. before is a zxid from before the call.
func (b *bulkCancel) cancelInBatches(ctx context.Context, tasks []int, before int64) error {
	batches, err := b.prepareBatches(ctx, tasks)
	if b.affectsAllTasks(ctx, err) && !b.isFlaky(ctx, err) {
		return err
	}

	// The batches use the outer ctx, so that one failure does not abandon the writes in flight.
	outage := await.ForEach(ctx, len(batches), func(_ context.Context, n int) error {
		batch := &batches[n]
		_, batch.err = b.conn.Multi(ctx, batch.ops)
		if batch.err == nil {
			for _, i := range batch.tasks {
				b.results[i].settled = true
			}
		}

		if b.affectsAllTasks(ctx, batch.err) {
			return batch.err
		}
		return nil
	})

	if err := b.confirmBatches(ctx, batches, before); err != nil {
		return err
	}
	if b.isFlaky(ctx, outage) || isOutcomeUnknown(outage) {
		return nil
	}
	return outage
}

// prepareBatches reads the payloads and descriptors of the tasks, and builds the transactions. It leaves out the
// tasks that have moved, finished or cannot be read.
func (b *bulkCancel) prepareBatches(ctx context.Context, tasks []int) ([]cancelBatch, error) {
	entries := make([]*taskEntry, len(tasks))
	var paths []string
	for n, i := range tasks {
		id := b.ids[i]
		entries[n] = &taskEntry{id: id, worker: b.workerOf[id]}
		paths = append(paths, b.subpath(tasksDir, id), b.descriptorPath(entries[n]))
	}

	var acl sync.WaitGroup // concurrent with the reads, to save a round trip
	acl.Go(func() { b.conn.Prepare(ctx) })
	found, err := b.conn.ReadAll(ctx, paths, ops.Want{Data: true})
	acl.Wait()
	if err != nil {
		return nil, err
	}

	var ready []int
	var writes [][]wire.MultiOp
	for n, e := range entries {
		payload, desc := found[2*n], found[2*n+1]
		if errors.Join(payload.Err, desc.Err) == nil && e.load(desc) {
			ready = append(ready, tasks[n])
			writes = append(writes, b.cancelOps(e, payload.Data))
		}
	}

	var batches []cancelBatch
	for len(writes) > 0 {
		n := b.conn.BatchLength(ctx, writes[:min(len(writes), maxTasksPerCancelBatch)])
		batches = append(batches, cancelBatch{tasks: ready[:n], ops: slices.Concat(writes[:n]...)})
		ready, writes = ready[n:], writes[n:]
	}
	return batches, nil
}

// confirmBatches settles the tasks that were canceled by a batch whose reply was lost. If it cannot find out which
// those are, it returns the error of such a batch, which says that the outcome is unknown.
func (b *bulkCancel) confirmBatches(ctx context.Context, batches []cancelBatch, before int64) error {
	var unknown error
	var tasks []int
	var paths []string
	for _, batch := range batches {
		if !isOutcomeUnknown(batch.err) {
			continue
		}

		unknown = batch.err
		for _, i := range batch.tasks {
			tasks = append(tasks, i)
			paths = append(paths, b.subpath(deadDir, b.ids[i]))
		}
	}
	if unknown == nil {
		return nil
	}

	if err := b.conn.Sync(ctx, b.path); err != nil {
		return unknown
	}
	dead, err := b.readResults(ctx, paths)
	if err != nil {
		return unknown
	}

	for n, i := range tasks {
		b.results[i].settled = dead[n].wasCancelledAfter(before)
	}
	return nil
}
