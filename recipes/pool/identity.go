package pool

import (
	"context"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// This file prevents an ABA problem. While a worker is stalled, its task can be canceled, resubmitted under
// the same ID and assigned to the same worker. The worker must not store the old task's result for the new
// task.
//
// The two tasks differ in their czxids, but a transaction can check only versions. A client that takes a task
// away from a live worker therefore also increments the version of the worker's given/WORKER znode. The
// worker checks that version when it starts or finishes a task, and compares the czxids of its tasks whenever
// the version has changed.

// withdrawOps returns the operations that delete a task's descriptor if it has the given version. For an
// assigned task, they also increment the version of given/WORKER. The dispatcher and [Cancel] use them.
func (p pool) withdrawOps(e *taskEntry, version int32) []wire.MultiOp {
	all := []wire.MultiOp{ops.DeleteOp(p.descriptorPath(e), version)}
	if e.worker != "" {
		all = append(all, ops.SetOp(p.subpath(assignedDir, e.worker), nil, ops.Any))
	}
	return all
}

// stillOwnedOp returns an operation that fails if a task may have been taken from the worker since j was verified.
func (w *worker) stillOwnedOp(j *assignment) wire.MultiOp {
	return ops.CheckOp(w.subpath(assignedDir, w.name), j.verifiedVersion.Load())
}

// verifyOwnership reports whether j's task is still assigned to this worker and has not been recreated since
// the worker read it. If not, it forgets j and cancels its run.
func (w *worker) verifyOwnership(ctx context.Context, j *assignment) (owned bool, err error) {
	dir, err := w.conn.Stat(ctx, w.subpath(assignedDir, w.name))
	if err != nil {
		return false, err
	}
	found, err := w.conn.ReadAll(ctx, []string{j.Node, w.subpath(tasksDir, j.Task)}, ops.Want{Stat: true})
	if err != nil {
		return false, err
	}

	descNode, payload := found[0], found[1]
	if descNode.Stat.Czxid != j.entry.stat.Czxid || (payload.Err == nil && payload.Stat.Czxid != j.payloadCzxid) {
		w.assignments.removeAndCancel(j)
		return false, nil
	}

	j.verifiedVersion.Store(dir.Version)
	return true, nil
}

// verifyAll calls verifyOwnership for every assignment that was last verified before given/WORKER reached
// this version.
func (w *worker) verifyAll(ctx context.Context, version int32) error {
	list := w.assignments.list()
	return await.ForEach(ctx, len(list), func(ctx context.Context, i int) (err error) {
		if list[i].verifiedVersion.Load() < version {
			_, err = w.verifyOwnership(ctx, list[i])
		}
		return err
	})
}

// verifyAttempts calls verifyOwnership for the task that a slot has just finished (last) and the task that it
// is about to start (next). It returns both, with nil in place of a task that the worker no longer owns.
func (w *worker) verifyAttempts(ctx context.Context, last *finishedAttempt, next *assignment) (*finishedAttempt, *assignment, error) {
	if last != nil {
		if owned, err := w.verifyOwnership(ctx, last.job); err != nil {
			return last, next, err
		} else if !owned {
			last = nil
		}
	}

	if next != nil {
		if owned, err := w.verifyOwnership(ctx, next); err != nil || owned {
			return last, next, err
		}
	}
	return last, nil, nil
}

// childrenEverCreated returns how many children were ever created under a znode. Cversion is creations plus
// deletions, and NumChildren is creations minus deletions.
func childrenEverCreated(stat ops.Stat) uint32 { return uint32(stat.Cversion+stat.NumChildren) / 2 }
