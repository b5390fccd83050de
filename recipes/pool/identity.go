package pool

import (
	"context"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// This file prevents an ABA problem: while a worker is stalled, its task can be canceled and resubmitted
// under the same ID. A transaction cannot compare a czxid, so any client that takes a task away from a worker
// also increments the version of the worker's given/WORKER znode. The worker checks that version in its
// transactions, and compares the czxids of its tasks whenever the version has changed.

// withdrawOps returns the operations with which a client other than the task's worker deletes the task's
// descriptor, provided that it has the given version.
func (p pool) withdrawOps(e *entry, version int32) []wire.MultiOp {
	all := []wire.MultiOp{ops.DeleteOp(p.node(e), version)}
	if e.worker != "" {
		all = append(all, ops.SetOp(p.subpath(given, e.worker), nil, ops.Any))
	}
	return all
}

// stillOwnedOp returns an operation that fails if a task may have been taken from the worker since j was verified.
func (w *worker) stillOwnedOp(j *assignment) wire.MultiOp {
	return ops.CheckOp(w.subpath(given, w.name), j.verifiedAt.Load())
}

// verify reports whether the worker still owns the same incarnation of the task that it read. If not, it
// drops and cancels the job.
func (w *worker) verify(ctx context.Context, j *assignment) (owned bool, err error) {
	dir, err := w.c.Stat(ctx, w.subpath(given, w.name))
	if err != nil {
		return false, err
	}
	found, err := w.c.ReadAll(ctx, []string{j.Node, w.subpath(tasks, j.Task)}, ops.Want{Stat: true})
	if err != nil {
		return false, err
	}
	order, payload := found[0], found[1]
	if order.Stat.Czxid != j.entry.stat.Czxid || (payload.Err == nil && payload.Stat.Czxid != j.submitted) {
		w.jobs.drop(j)
		return false, nil
	}
	j.verifiedAt.Store(dir.Version)
	return true, nil
}

// verifyAll verifies every job that was last verified before the given version of given/WORKER.
func (w *worker) verifyAll(ctx context.Context, version int32) error {
	list := w.jobs.list()
	return await.All(ctx, len(list), func(ctx context.Context, i int) (err error) {
		if list[i].verifiedAt.Load() < version {
			_, err = w.verify(ctx, list[i])
		}
		return err
	})
}

// verifyAttempts verifies last and next, and returns nil in place of either if the worker no longer owns its
// task.
func (w *worker) verifyAttempts(ctx context.Context, last *finishedAttempt, next *assignment) (*finishedAttempt, *assignment, error) {
	if last != nil {
		if owned, err := w.verify(ctx, last.job); err != nil {
			return last, next, err
		} else if !owned {
			last = nil
		}
	}
	if next != nil {
		if owned, err := w.verify(ctx, next); err != nil || owned {
			return last, next, err
		}
	}
	return last, nil, nil
}

// createdChildren returns how many children a znode has ever had.
func createdChildren(stat ops.Stat) uint32 { return uint32(stat.Cversion+stat.NumChildren) / 2 }
