package pool

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// maxCancelAttempts limits how many times Cancel looks for a task that keeps moving between workers.
const maxCancelAttempts = 50

// maxSequentialCancels is the number of tasks up to which Cancel takes one at a time. Sorting so few tasks into
// stages would cost about as many round trips as it saves.
const maxSequentialCancels = 3

// reasonCancelled is the failure reason of a canceled task.
const reasonCancelled = "cancelled"

// Cancel marks unfinished tasks as dead. A worker that is running one of them terminates its command. If a
// task cannot be canceled, Cancel continues with the rest as long as the servers are reachable, and joins the
// errors in the order of ids. The error for a finished or unknown task is ops.ErrNoNode.
//
// More than three tasks are canceled concurrently, the waiting ones before the running ones. If one of them
// depends on another, they are canceled in the order of ids instead.
func Cancel(ctx context.Context, c *ops.Conn, path string, ids []string) error {
	p, _, err := openPool(ctx, c, path, mustExist)
	if err != nil {
		return err
	}

	if len(ids) == 1 {
		return errors.Join(p.cancel(ctx, ids[0]))
	}

	// A task with an unknown outcome is reported as such, and is no reason to give up on the others.
	isOutage := func(err error) bool { return p.affectsAllTasks(ctx, err) && !errors.Is(err, ops.ErrOutcomeUnknown) }
	stages, outage := p.planCancellation(ctx, ids)
	results := make([]cancelResult, len(ids))
	if outage == nil {
		results, outage = p.cancelInStages(ctx, ids, stages, isOutage)
	}

	var failures []error
	var skipped []string
	for i, r := range results {
		switch {
		case !r.settled:
			skipped = append(skipped, ids[i])
		case errors.Is(r.err, ops.ErrOutcomeUnknown):
			failures = append(failures, errtext.New(ops.ErrOutcomeUnknown, "task %q may or may not have been cancelled: no server has confirmed the request", ids[i]))
		default:
			failures = append(failures, r.err)
		}
	}

	if len(skipped) > 0 {
		failures = append(failures, outage, errors.New("because of this error, these tasks were not cancelled: "+strings.Join(skipped, " ")))
	}
	return errors.Join(failures...)
}

// planCancellation divides the indexes of ids into stages for cancelInStages. It fails only if further requests
// would fail too.
func (p pool) planCancellation(ctx context.Context, ids []string) (stages [][]int, err error) {
	sequential := make([][]int, len(ids))
	for i := range ids {
		sequential[i] = []int{i}
	}
	if len(ids) <= maxSequentialCancels {
		return sequential, nil
	}

	// A task dies with its dependency, and can then no longer be canceled. The caller's order decides that.
	dependent, err := p.dependOnEachOther(ctx, ids)
	if err == nil && !dependent {
		stages, _, err = p.sortIntoStages(ctx, ids)
	}

	switch {
	case p.affectsAllTasks(ctx, err) && !p.isFlaky(ctx, err):
		return nil, err
	case err != nil || dependent: // an unreadable descriptor is reported when its task is canceled
		return sequential, nil
	}
	return stages, nil
}

// dependOnEachOther reports whether one of the tasks is waiting for another of them.
func (p pool) dependOnEachOther(ctx context.Context, ids []string) (bool, error) {
	waiting, err := p.readDescriptors(ctx, newEntries("", ids))

	listed := toSet(ids)
	for _, e := range waiting {
		if slices.ContainsFunc(e.desc.After, func(dep string) bool { return listed[dep] }) {
			return true, nil
		}
	}
	return false, err
}

// CancelAll cancels all tasks that are unfinished when it is called, and returns the IDs of those it
// canceled. It is not an error if a task finishes in the meantime.
func CancelAll(ctx context.Context, c *ops.Conn, path string) (cancelled []string, err error) {
	p, _, err := openPool(ctx, c, path, mustExist)
	if err != nil {
		return nil, err
	}

	ids, err := p.conn.FreshChildren(ctx, p.subpath(tasksDir))
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return nil, err
	}
	ids = recipelayout.WithoutPlaceholders(ids)
	slices.Sort(ids)

	stages, workerOf, err := p.sortIntoStages(ctx, ids)
	if err != nil {
		return nil, err
	}

	bulk := bulkCancel{pool: p, ids: ids, workerOf: workerOf, results: make([]cancelResult, len(ids))}
	outage := bulk.run(ctx, stages)

	cancelled = []string{}
	var failures []error
	for _, i := range slices.Concat(stages...) {
		switch r := bulk.results[i]; {
		case !r.settled, errors.Is(r.err, ops.ErrNoNode):
		case r.err == nil:
			cancelled = append(cancelled, ids[i])
		default:
			failures = append(failures, r.err)
		}
	}

	if outage != nil {
		return cancelled, errors.Join(outage, errors.Join(failures...))
	}
	return cancelled, errors.Join(failures...)
}

// Tasks are canceled in these stages. Their order prevents a worker from starting another task in place of a
// canceled one.
const (
	stageWaiting = iota
	stageAssigned
	stageRunning
	stageRepeated // an ID that was listed before, so that the error is always for the later occurrence
	stageCount
)

// sortIntoStages returns the indexes of ids for each stage, and the worker of each assigned task. If it cannot read
// the assignments, it returns the error and treats all tasks as waiting.
func (p pool) sortIntoStages(ctx context.Context, ids []string) (stages [][]int, workerOf map[string]string, err error) {
	assigned, err := p.listAssigned(ctx)
	if err == nil {
		requested := toSet(ids)
		assigned, err = p.readDescriptors(ctx, slices.DeleteFunc(assigned, func(e *taskEntry) bool { return !requested[e.id] }))
	}

	stageOf := make(map[string]int)
	workerOf = make(map[string]string)
	for _, e := range assigned {
		workerOf[e.id] = e.worker
		stageOf[e.id] = stageAssigned
		if e.started() {
			stageOf[e.id] = stageRunning
		}
	}

	stages = make([][]int, stageCount)
	for i, id := range ids {
		stages[stageOf[id]] = append(stages[stageOf[id]], i)
		stageOf[id] = stageRepeated
	}
	return stages, workerOf, err
}

// cancelResult is the result of canceling one task.
type cancelResult struct {
	settled bool // false if an outage stopped the cancellation or came before it
	err     error
}

// cancelInStages cancels the tasks of each stage concurrently, and returns a result for each of ids. stages holds
// indexes of ids. After an error for which isOutage is true, it starts no more cancellations, and returns that error.
func (p pool) cancelInStages(ctx context.Context, ids []string, stages [][]int, isOutage func(error) bool) ([]cancelResult, error) {
	results := make([]cancelResult, len(ids))
	for _, stage := range stages {
		if outage := p.cancelStage(ctx, ids, stage, results, p.conn.Seen(), isOutage); outage != nil {
			return results, outage
		}
	}
	return results, nil
}

// cancelStage cancels the tasks of a stage that are not settled, each in its own transaction, and updates their
// results. before is a zxid from before the stage.
func (p pool) cancelStage(ctx context.Context, ids []string, stage []int, results []cancelResult, before int64, isOutage func(error) bool) error {
	open := slices.DeleteFunc(slices.Clone(stage), func(i int) bool { return results[i].settled })
	if len(open) == 0 {
		return nil
	}

	outage := await.ForEach(ctx, len(open), func(_ context.Context, n int) error {
		i := open[n]
		err := p.cancel(ctx, ids[i]) // use the outer ctx, so that one failure does not abandon in-flight writes
		if isOutage(err) {
			return err
		}
		results[i] = cancelResult{settled: true, err: err}
		return nil
	})

	if len(stage) > 1 && (outage == nil || p.isFlaky(ctx, outage)) {
		return p.finishSequentially(ctx, ids, stage, results, before, isOutage)
	}
	return outage
}

// finishSequentially cancels the tasks of a concurrent stage that are not settled or have an unknown outcome, and
// updates their results. One lost connection affects all requests in flight, so an unreliable connection can defeat
// concurrent cancellations that succeed one at a time. before is a zxid from before the stage.
func (p pool) finishSequentially(ctx context.Context, ids []string, stage []int, results []cancelResult, before int64, isOutage func(error) bool) error {
	for _, i := range stage {
		if !results[i].settled {
			err := p.cancel(ctx, ids[i])
			if isOutage(err) {
				return err
			}
			results[i] = cancelResult{settled: true, err: err}
		}

		if isOutcomeUnknown(results[i].err) && p.confirmCancel(ctx, ids[i], before) {
			results[i].err = nil
		}
	}
	return nil
}

// confirmCancel resolves a cancellation with an unknown outcome, and reports whether the task is now canceled. It
// tries again if the task is still unfinished. Otherwise it looks for a cancellation after the zxid before.
func (p pool) confirmCancel(ctx context.Context, id string, before int64) bool {
	err := p.cancel(ctx, id)
	if !errors.Is(err, ops.ErrNoNode) {
		return err == nil
	}

	dead, err := p.readResults(ctx, []string{p.subpath(deadDir, id)})
	return err == nil && dead[0].wasCancelledAfter(before)
}

// wasCancelledAfter reports whether r is the result of a cancellation that followed the given zxid.
func (r Result) wasCancelledAfter(zxid int64) bool { return r.Why == reasonCancelled && r.zxid > zxid }

// isFlaky reports whether err means that a request has lost its connection too often, although the session lives on.
func (p pool) isFlaky(ctx context.Context, err error) bool {
	return errors.Is(err, ops.ErrConnLost) && !errors.Is(err, ops.ErrNoServer) && ctx.Err() == nil && p.conn.Err() == nil
}

// affectsAllTasks reports whether err indicates that further requests would fail too.
func (p pool) affectsAllTasks(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || p.conn.Err() != nil || ops.Transient(err) || errors.Is(err, ops.ErrNoServer))
}

func (p pool) cancel(ctx context.Context, id string) error {
	for try := 1; ; try++ {
		if moved, err := p.tryCancel(ctx, id); !moved || try == maxCancelAttempts {
			return err
		}
	}
}

// tryCancel finds a task's descriptor and marks the task as dead. moved is true if the descriptor was moved
// or deleted during the call, in which case the caller should try again.
func (p pool) tryCancel(ctx context.Context, id string) (moved bool, err error) {
	if err := p.conn.Sync(ctx, p.path); err != nil {
		return false, err
	}
	payload, _, err := p.conn.Get(ctx, p.subpath(tasksDir, id))
	if errors.Is(err, ops.ErrNoNode) {
		return false, errtext.New(ops.ErrNoNode, "task %q is not waiting or running", id)
	}
	if err != nil {
		return false, err
	}

	// The descriptor is either in waiting/ or under one of the workers, so read all of those paths.
	names, err := p.children(ctx, assignedDir)
	if err != nil {
		return false, err
	}
	list := []*taskEntry{{id: id}}
	for _, worker := range names {
		list = append(list, &taskEntry{id: id, worker: worker})
	}
	if list, err = p.readDescriptors(ctx, list); err != nil || len(list) == 0 {
		return err == nil, cmp.Or(err, ops.ErrNoNode)
	}

	_, err = p.commitResult(ctx, p.cancelOps(list[0], payload))
	return errors.Is(err, ops.ErrNoNode), err
}

// cancelOps returns the operations that cancel a task. They fail if its descriptor has moved.
func (p pool) cancelOps(e *taskEntry, payload []byte) []wire.MultiOp {
	e.desc.Why = reasonCancelled
	return append(p.withdrawOps(e, ops.Any), p.markDeadOps(e, resultHeader{}, payload, nil)...)
}
