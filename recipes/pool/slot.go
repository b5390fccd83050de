package pool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/internal/txn"
	"github.com/zooctl/zooctl/recipes/lease"
)

// finishedAttempt is an attempt whose result has not been stored yet.
type finishedAttempt struct {
	node      string // path of the task's descriptor, which the first of resultOps deletes
	job       *assignment
	resultOps []wire.MultiOp // the operations that store the result or requeue the task
	run       *commandRun    // nil if the command did not start

	opsWithoutOutput []wire.MultiOp // replaces resultOps if a quota rejects them; nil if they store no output
	quotaRetries     int
}

// runSlot is the loop of one of the worker's slots. It runs tasks one at a time until the worker stops taking
// tasks, and calls stop on a fatal error.
func (w *worker) runSlot(ctx context.Context, stop context.CancelCauseFunc) {
	var last *finishedAttempt
	for {
		next := w.assignments.next(last == nil)
		if w.slots.Backlog.IsBlocked() {
			w.assignments.putBack(next)
			if err := w.pauseForOutput(ctx, last); err != nil {
				stop(err)
				return
			}
			last = nil
			continue
		}
		if last == nil && next == nil {
			return
		}

		started, err := w.finishAndStart(ctx, last, next)
		if err != nil {
			stop(err)
			return
		}

		last = nil
		if started {
			last = w.runLeased(ctx, stop, next)
		}
	}
}

// finishAndStart stores the result of the last task and marks the next task as started, in one transaction.
// Either may be nil. It reports whether the caller may run next, which is not the case if that task was
// canceled or reassigned.
//
// The transaction cannot be applied twice, because it deletes the last task's descriptor and requires version
// 0 of the next one's.
func (w *worker) finishAndStart(ctx context.Context, last *finishedAttempt, next *assignment) (started bool, err error) {
	for last != nil || next != nil {
		// The worker needs the outcome even if it is being stopped.
		all := w.finishAndStartOps(last, next)
		results, err := w.commitResult(context.WithoutCancel(ctx), all)

		switch {
		case err == nil && next != nil:
			// Refresh the fencing token, because the task may have moved to another worker and back.
			next.Fence = results[len(results)-1].Stat.Czxid
			return true, nil
		case err == nil:
			return false, nil
		case ctx.Err() != nil:
			return false, context.Cause(ctx)
		case errors.Is(err, ops.ErrOutcomeUnknown):
			if applied, err := w.wasApplied(ctx, last, next); applied || err != nil {
				return next != nil, err
			}

			// The transaction appears not to have been applied. It would look the same if it had been applied
			// and a task with the same ID had since been assigned to this worker, so compare the czxids
			// before retrying.
			last, next, err = w.verifyAttemptsSurely(ctx, last, next)
			if err != nil {
				return false, err
			}
		case ops.Transient(err):
			// Send the same transaction again.
		default:
			rejected := last
			last, next, err = w.handleRejection(ctx, last, next, all, err)
			if rejected != nil && last == nil { // the task was canceled just as its command exited
				w.recordCancelled(ctx, rejected)
			}
			if err != nil && !ops.Transient(err) {
				return false, err
			}
		}
	}
	return false, nil
}

// finishAndStartOps returns the transaction of finishAndStart. If next is not nil, the last operation marks it as
// started.
func (w *worker) finishAndStartOps(last *finishedAttempt, next *assignment) []wire.MultiOp {
	all := []wire.MultiOp{txn.CheckExists(w.subpath(workersDir, w.name))}
	if last != nil {
		all = append(all, w.stillOwnedOp(last.job))
		all = append(all, last.resultOps...)
	}
	if next != nil {
		all = append(all, w.stillOwnedOp(next), ops.SetOp(next.Node, marshalJSON(next.entry.desc), 0))
	}
	return all
}

// verifyAttemptsSurely is like verifyAttempts, but retries after transient errors.
func (w *worker) verifyAttemptsSurely(ctx context.Context, last *finishedAttempt, next *assignment) (*finishedAttempt, *assignment, error) {
	for {
		var err error
		last, next, err = w.verifyAttempts(ctx, last, next)
		if err == nil || !ops.Transient(err) {
			return last, next, err
		}
	}
}

// handleRejection prepares a retry of finishAndStart's transaction, whose operations (all) failed with err. It returns
// last and next, with nil in place of a task that the worker no longer owns. If it returns an error that is not
// transient, a retry cannot succeed.
func (w *worker) handleRejection(ctx context.Context, last *finishedAttempt, next *assignment, all []wire.MultiOp, err error) (*finishedAttempt, *assignment, error) {
	switch at := failedPath(err); {
	case last != nil && errors.Is(err, wire.CodeQuotaExceeded):
		w.handleFullQuota(ctx, last)
	case next != nil && at == next.Node:
		w.assignments.remove(next)
		next = nil
	case last != nil && at == last.node:
		last = nil // the task was cancelled, so its result does not count
	case at == w.subpath(assignedDir, w.name) && errors.Is(err, ops.ErrBadVersion):
		return w.verifyAttempts(ctx, last, next)
	case at == w.subpath(workersDir, w.name), at == w.subpath(assignedDir, w.name):
		return last, next, errWorkerRemoved
	case lacksDir(all, err):
		if err := w.repair(ctx); err != nil && !errors.Is(err, ops.ErrNoNode) {
			return last, next, err
		}
	case last != nil && len(last.resultOps) > 1 && isConflict(err):
		w.notify("cannot store a task's result, because the pool's znodes were modified externally: %v", err)
		last.resultOps = last.resultOps[:1]
	default:
		return last, next, err
	}
	return last, next, nil
}

// quotaBackoff paces the attempts to store a result under a full quota.
var quotaBackoff = job.Backoff{First: 100 * time.Millisecond, Longest: 5 * time.Second}

// handleFullQuota prepares the next attempt to store a result that a hard quota has rejected. The worker keeps
// the task meanwhile, because giving up would make another worker run it again.
func (w *worker) handleFullQuota(ctx context.Context, last *finishedAttempt) {
	if last.opsWithoutOutput != nil {
		w.notify("the output of task %s is not stored, because it would exceed a hard quota", last.job.Task)
		last.resultOps, last.opsWithoutOutput = last.opsWithoutOutput, nil
		return
	}
	last.quotaRetries++
	if last.quotaRetries == 1 {
		w.notify("cannot store the result of task %s, because a hard quota is full; retrying until there is room", last.job.Task)
	}
	await.Sleep(ctx, quotaBackoff.DelayAfter(last.quotaRetries))
}

// setResult adds the operations that store a final result. toOps returns them for a header and an output.
func (a *finishedAttempt) setResult(end resultHeader, output []byte, toOps func(resultHeader, []byte) []wire.MultiOp) {
	if short := end; len(output) > 0 {
		short.Cut += int64(len(output))
		a.opsWithoutOutput = slices.Concat(a.resultOps, toOps(short, nil))
	}
	a.resultOps = append(a.resultOps, toOps(end, output)...)
}

// wasApplied reports whether a finishAndStart transaction whose reply was lost took effect. After a sync, it
// checks whether next is marked as started or, if next is nil, whether last's descriptor is gone.
func (w *worker) wasApplied(ctx context.Context, last *finishedAttempt, next *assignment) (bool, error) {
	for {
		err := w.conn.Sync(ctx, w.path)
		if err == nil && next != nil {
			var stat ops.Stat
			stat, _, err = w.conn.Exists(ctx, next.Node)
			if err == nil {
				next.Fence = cmp.Or(stat.Czxid, next.Fence)
				return recipelayout.TaskStarted(stat.Version), nil
			}
		} else if err == nil {
			var present bool
			if _, present, err = w.conn.Exists(ctx, last.node); err == nil {
				return !present, nil
			}
		}
		if !ops.Transient(err) {
			return false, err
		}
	}
}

// runLeased calls runTask under a per-task lease, so that an idle worker sends no heartbeats. Losing the
// lease stops the worker.
func (w *worker) runLeased(ctx context.Context, stop context.CancelCauseFunc, j *assignment) *finishedAttempt {
	held := lease.Keep(w.conn.Conn, w.subpath(workersDir, w.name), w.Grace)
	j.Lease = held

	taskDone := make(chan struct{})
	var watch sync.WaitGroup
	watch.Go(func() { // exits when the task finishes
		select {
		case <-held.Lost():
		case <-taskDone:
		}
		if err := held.Err(); err != nil {
			stop(sessionLostError(err))
		}
	})

	var last *finishedAttempt
	if held.Ready(ctx) == nil {
		last = w.runTask(ctx, j)
	}

	held.Stop()
	close(taskDone)
	watch.Wait()
	return last
}

// runTask runs a task and returns the result to pass to finishAndStart. It returns nil if the result must be
// discarded, because the task was taken from the worker, ctx is done, or the lease was lost.
func (w *worker) runTask(ctx context.Context, j *assignment) *finishedAttempt {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.assignments.setCancel(j, cancel)

	j.Output = int(w.outputLimit.Load())
	began := time.Now()
	e, verdict, started := w.callDo(ctx, j.Job)

	end := resultHeader{Order: j.entry.desc, Code: e.Code, Worker: w.name, Took: time.Since(began), Cut: e.Cut}
	if extra := len(e.Output) - j.Output; extra > 0 {
		e.Output, end.Cut = e.Output[extra:], end.Cut+int64(extra)
	}
	o := &end.Order

	last := &finishedAttempt{node: j.Node, job: j, resultOps: []wire.MultiOp{txn.Delete(j.Node)}}
	if started {
		last.run = &commandRun{output: e.Output, cut: end.Cut, took: end.Took}
	}

	// Remove the assignment before storing the result, because a failed task may be assigned to this worker again
	// immediately.
	wasAssigned := w.assignments.remove(j)
	switch {
	case j.Lease.Err() != nil:
		return nil
	case !wasAssigned:
		w.recordCancelled(ctx, last)
		return nil
	case ctx.Err() != nil:
		return nil
	}

	if e.Err != nil {
		w.notify("task %q is returned to the pool, and this worker stops taking tasks: %v", j.Task, e.Err)
		w.assignments.close()
		w.beginDrain(e.Err)
	}
	if e.Err != nil || !started {
		last.resultOps = append(last.resultOps, txn.Create(w.subpath(waitingDir, j.Task), marshalJSON(o)))
		return last
	}

	w.standing.Record(j.Task, verdict)
	switch verdict {
	case job.Done:
		last.setResult(end, e.Output, func(end resultHeader, output []byte) []wire.MultiOp {
			return []wire.MultiOp{txn.Delete(w.subpath(tasksDir, j.Task)), txn.Create(w.subpath(doneDir, j.Task), end.encode(nil, output))}
		})
		return last
	case job.RetryLater:
		o.Later++
	default:
		o.recordFailure(w.name, cmp.Or(e.Why, fmt.Sprintf("exit code %d", e.Code)))
	}

	if verdict == job.BadInput || o.Failed >= o.Tries {
		w.standing.Forget(j.Task)
		last.setResult(end, e.Output, func(end resultHeader, output []byte) []wire.MultiOp {
			return w.markDeadOps(&taskEntry{id: j.Task, worker: w.name, desc: *o}, end, j.Payload, output)
		})
		w.warn("task %s is dead after %d tries: %s", j.Task, o.Failed, o.Why)
	} else {
		last.resultOps = append(last.resultOps, txn.Create(w.subpath(waitingDir, j.Task), marshalJSON(o)))
	}
	return last
}

// commitResult applies a transaction that may store a task's result. It replaces an earlier result, which
// exists if an import has brought back a finished task.
func (p pool) commitResult(ctx context.Context, all []wire.MultiOp) ([]wire.MultiResult, error) {
	for {
		results, err := p.conn.Multi(ctx, all)
		at := failedPath(err)
		if !errors.Is(err, ops.ErrNodeExists) || (ops.Parent(at) != p.subpath(doneDir) && ops.Parent(at) != p.subpath(deadDir)) {
			return results, err
		}
		results, err = p.conn.Multi(ctx, append([]wire.MultiOp{txn.Delete(at)}, all...))
		// Try again only if another client has just deleted the earlier result.
		if !errors.Is(err, ops.ErrNoNode) || failedPath(err) != at {
			return results[min(1, len(results)):], err
		}
	}
}

// markDeadOps returns the operations that mark a task as dead, except for the deletion of its descriptor. The
// stored result contains everything that Revive needs.
func (p pool) markDeadOps(e *taskEntry, end resultHeader, payload, output []byte) []wire.MultiOp {
	end.Order, end.Worker = e.desc, e.worker
	all := []wire.MultiOp{txn.Delete(p.subpath(tasksDir, e.id)), txn.Create(p.subpath(deadDir, e.id), end.encode(payload, output))}
	if e.desc.Why == reasonPayloadDeleted {
		all = append(txn.CheckAbsent(p.subpath(tasksDir, e.id)), all[1:]...)
	}
	if e.deadDependency != "" {
		// Fail if the dependency has been revived in the meantime.
		all = append(all, txn.CheckExists(p.subpath(deadDir, e.deadDependency)))
	}
	return all
}
