package pool

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
	"github.com/zooctl/zooctl/recipes/internal/txn"
	"github.com/zooctl/zooctl/recipes/lease"
)

// campaign takes part in the dispatcher election, and assigns tasks whenever this worker is elected. It
// returns when ctx is done or the session has ended.
func (w *worker) campaign(ctx context.Context) {
	var pause await.Backoff
	wasRefused := false
	for ctx.Err() == nil && w.conn.Err() == nil {
		err := w.serveTerm(ctx)

		// A refusal recurs on every attempt, so report only the first.
		isRefused := (errors.Is(err, ops.ErrNoAuth) || errors.Is(err, ops.ErrFenced)) && !errors.Is(err, errResigned)
		isNews := err != nil && !ops.Transient(err) && !errors.Is(err, lease.ErrDeleted) && (!isRefused || !wasRefused)
		if isNews && ctx.Err() == nil && w.conn.Err() == nil {
			w.notify("not distributing tasks: %v", err)
		}
		wasRefused = isRefused

		if errors.Is(err, errResigned) {
			access := lockout.Access{Parents: []string{w.subpath(electionDir)}}
			session.AwaitRepair(ctx, func() bool { return access.Check(ctx, w.conn.Conn) == nil })
		}
		await.Sleep(ctx, pause.Next())
	}
}

// serveTerm waits until this worker is elected, and then runs the dispatcher. The dispatcher needs no lease
// or heartbeat, because each of its transactions checks that its election znode still exists.
func (w *worker) serveTerm(ctx context.Context) error {
	place, err := recipes.Enter(ctx, w.conn.Conn, []string{w.subpath(electionDir)}, recipes.LockOptions{Data: []byte(w.name), Within: w.path})
	if err != nil {
		return err
	}

	resigned := false
	defer func() {
		// A zooctl command that stops while disconnected abandons its session, and the znode with it.
		abandonsSession := ctx.Err() != nil && !w.conn.Connected() && session.IsOwnedByProgram(ctx)
		if !resigned && !abandonsSession {
			place.Leave()
		}
	}()

	var failures failureState
	for {
		err := place.First(session.SharedWithJobs(ctx))
		if err == nil {
			d := newDispatcher(w.pool, place.Nodes()[0], w.notify, w.warn)
			d.failureState = failures
			err = d.serve(ctx)
			failures = d.failureState
		} else if errors.Is(err, ops.ErrNoAuth) && failures.stall.Fail(w.conn) {
			err = fmt.Errorf("%w; %w", err, errResigned)
		}

		switch {
		case errors.Is(err, errResigned):
			// If Leave cannot delete the znode, it closes the session, even under running tasks.
			refusal := w.conn.DeleteSurely(session.WithoutFence(ctx), place.Nodes()...)
			if refusal == nil {
				resigned = true
				return err
			}
			w.stepAsideIfLockedOut(ctx, refusal, electionDir)
		case !errors.Is(err, ops.ErrNoAuth):
			return err
		}

		if !await.Sleep(ctx, time.Second) {
			return nil
		}
	}
}

// errResigned means that the dispatcher has been failing for a session timeout.
var errResigned = errors.New("resigning, so that another worker can try")

// failureState describes a dispatcher's failures since its last success.
type failureState struct {
	stall    session.Stall
	reported string // the last error shown to the user
}

// errDeposed means that this dispatcher's election znode no longer exists, so it is no longer the leader.
var errDeposed = errors.New("another worker has been elected to assign tasks")

// dispatcher assigns tasks to workers while it is the elected leader. Its view of the pool may be stale. This
// is safe because every transaction deletes the task's old znode and checks the dispatcher's election znode,
// so it fails if the task has moved or another dispatcher has been elected.
type dispatcher struct {
	*view
	failureState

	electionNode string // path of this dispatcher's election znode
	notify, warn func(string, ...any)
	failedRounds int // number of failed scheduling rounds since the last successful round or transaction

	nextSave  time.Time // the earliest time of the next saveProgress
	needsSave bool      // a round has run since the last saveProgress, while tasks had dependencies
}

func newDispatcher(p pool, election string, notify, warn func(string, ...any)) *dispatcher {
	return &dispatcher{view: newView(p), electionNode: election, notify: notify, warn: warn}
}

// serve assigns tasks until ctx is done, the session ends, or this dispatcher is no longer the leader. It
// returns errResigned if it keeps failing.
func (d *dispatcher) serve(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer d.watches.Wait()
	defer cancel()
	d.done = ctx.Done()

	started := false
	var pause await.Backoff
	for ctx.Err() == nil {
		var err error
		if !started {
			if err = d.loadWorkers(ctx); err == nil {
				started = true
			}
		}
		if err == nil {
			err = d.runRound(ctx)
		}

		switch {
		case err == nil:
			d.failedRounds, d.failureState = 0, failureState{}
			d.wait(ctx)
		case errors.Is(err, errDeposed), d.conn.Err() != nil:
			return err
		default: // typically the view was stale or no server is reachable; reread the pool and retry
			d.failedRounds++
			if ctx.Err() == nil && !ops.Transient(err) && (!isConflict(err) || d.failedRounds > maxConflicts) {
				if err.Error() != d.reported {
					d.reported = err.Error()
					d.notify("cannot distribute tasks: %v", err)
				}
				if d.stall.Fail(d.conn) {
					return fmt.Errorf("%w; %w", err, errResigned)
				}
				await.Sleep(ctx, pause.Next())
			}

			_ = d.conn.Sync(ctx, d.path) // the server may lag, so sync before rereading
			if errors.Is(err, ops.ErrNoNode) && d.repair(ctx) != nil {
				await.Sleep(ctx, pause.Next()) // the whole pool may be gone, in which case the worker is about to stop
			}
			d.invalidate()
		}
	}

	d.saveBeforeExit(ctx)
	return nil
}

// maxConflicts is the number of consecutive failed rounds in which a conflict is retried immediately and
// silently. After that, the dispatcher reports the error and backs off.
const maxConflicts = 10

// isConflict reports whether a transaction failed because the pool was not in the expected state, or its
// outcome is unknown. In both cases the caller's copy of the state is unreliable.
func isConflict(err error) bool {
	return errors.Is(err, ops.ErrNoNode) || errors.Is(err, ops.ErrBadVersion) || errors.Is(err, ops.ErrNotEmpty) || errors.Is(err, ops.ErrNodeExists) ||
		errors.Is(err, ops.ErrOutcomeUnknown)
}

// runRound runs one scheduling round. It recovers the tasks of dead workers, resolves dependencies, assigns
// every task for which a worker has capacity, and finally rebalances the load.
func (d *dispatcher) runRound(ctx context.Context) error {
	for {
		if err := d.refresh(ctx); err != nil {
			return err
		}

		if lost := d.deadWorkers(); len(lost) > 0 {
			for _, m := range lost {
				if err := d.reassign(ctx, m); err != nil {
					return err
				}
			}
			continue
		}

		if err := d.resolveDependencies(ctx); err != nil {
			return err
		}
		if moved, err := d.fixPriorityInversions(ctx); err != nil {
			return err
		} else if moved {
			continue
		}

		batch := d.planAssignments(assignBatchSize)
		if len(batch) == 0 {
			if err := d.rebalance(ctx); err != nil {
				return err
			}
			return d.saveProgressIfDue(ctx)
		}

		if err := d.assign(ctx, batch); err != nil {
			return err
		}
		if err := d.saveProgressIfDue(ctx); err != nil { // a round in a busy pool may never end
			return err
		}
	}
}

// assignBatchSize is the maximum number of tasks assigned in one transaction.
const assignBatchSize = 100

// commit applies the operations in one transaction, together with a check that the dispatcher's election
// znode exists. It returns errDeposed if that check fails.
func (d *dispatcher) commit(ctx context.Context, all []wire.MultiOp) error {
	_, err := d.commitResult(ctx, append([]wire.MultiOp{txn.CheckExists(d.electionNode)}, all...))
	if errors.Is(err, ops.ErrNoNode) && failedPath(err) == d.electionNode {
		return errDeposed
	}
	if err == nil {
		d.failedRounds = 0
		d.stall.Reset()
	}
	return err
}

// assign moves each task in batch to its chosen worker, in one transaction.
func (d *dispatcher) assign(ctx context.Context, batch []*taskEntry) error {
	all := make([]wire.MultiOp, 0, 2*len(batch))
	for _, e := range batch {
		all = append(all, d.moveOps(e)...)
	}
	return d.commit(ctx, all)
}

// moveOps returns the operations that move a task to its chosen worker, or back to the waiting list if none
// was chosen. They fail if a worker has started the task since it was read.
func (d *dispatcher) moveOps(e *taskEntry) []wire.MultiOp {
	to := taskEntry{id: e.id}
	if e.chosenWorker != nil {
		to.worker = e.chosenWorker.name
	}
	from := d.withdrawOps(e, e.stat.Version)
	if m := d.workers[e.worker]; m != nil && m.exited {
		from = from[:1] // omit the version increment of given/WORKER, which only a live worker checks
	}
	return append(from, txn.Create(d.descriptorPath(&to), marshalJSON(e.desc)))
}

// reassign moves a dead worker's tasks to other workers, or back to waiting/ if no worker can take them, and
// deletes its given/WORKER znode. Each task that the worker had started is charged a failed attempt, and is
// marked as dead if that was its last.
func (d *dispatcher) reassign(ctx context.Context, m *workerState) error {
	list, err := d.readDescriptors(ctx, newEntries(m.name, sortedKeys(m.assigned)))
	if err != nil {
		return err
	}

	var all []wire.MultiOp
	for _, e := range list {
		if e.started() {
			e.desc.Failed++
			e.desc.Why = "its worker " + recipelayout.WorkerName(m.name) + " was lost"
		}
		if e.desc.Failed >= e.desc.Tries {
			if err := d.markDead(ctx, e); err != nil {
				return err
			}
			continue
		}

		d.chooseWorker(e)
		all = append(all, d.moveOps(e)...)
		if len(all) >= 2*assignBatchSize {
			if err := d.commit(ctx, all); err != nil {
				return err
			}
			all = nil
		}
	}

	dir := d.subpath(assignedDir, m.name)
	err = d.commit(ctx, append(all, txn.Delete(dir)))
	if err == nil || (errors.Is(err, ops.ErrNoNode) && failedPath(err) == dir) {
		delete(d.workers, m.name) // ErrNoNode means that the worker deleted the znode itself
		return nil
	}
	return err
}

// markDead marks a task as dead. The task must be waiting or assigned to a dead worker.
func (d *dispatcher) markDead(ctx context.Context, e *taskEntry) error {
	payload, _, err := d.conn.Get(ctx, d.subpath(tasksDir, e.id))
	if errors.Is(err, ops.ErrNoNode) {
		e.desc.Why = reasonPayloadDeleted
	} else if err != nil {
		return err
	}
	if err := d.commit(ctx, append([]wire.MultiOp{txn.Delete(d.descriptorPath(e))}, d.pool.markDeadOps(e, resultHeader{}, payload, nil)...)); err != nil {
		return err
	}
	d.warn("task %s is dead after %d tries: %s", e.id, e.desc.Failed, e.desc.Why)
	return nil
}

// resolveDependencies unblocks the tasks whose dependencies are done, and marks those that depend on a dead
// or missing task as dead.
func (d *dispatcher) resolveDependencies(ctx context.Context) error {
	unrunnable, err := d.dropFinishedDependencies(ctx)
	if err != nil {
		return err
	}
	for _, e := range unrunnable {
		d.backlog.remove(e.id)
		if err := d.markDead(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// rebalance moves unstarted tasks from workers that have more tasks than slots to workers with free slots,
// such as those that have just joined.
func (d *dispatcher) rebalance(ctx context.Context) error {
	for _, from := range d.overloadedWorkers() {
		// A draining worker has no slots, so it counts as overloaded until it exits. Do not read it in every round.
		if from.hasStartedAll() {
			continue
		}

		list, err := d.readDescriptors(ctx, newEntries(from.name, sortedKeys(from.assigned)))
		if err != nil {
			return err
		}
		for _, e := range list {
			if e.started() {
				from.cacheDescriptor(e)
			}
		}

		var all []wire.MultiOp
		for _, e := range d.planMoves(from, list) {
			all = append(all, d.moveOps(e)...)
		}
		if len(all) == 0 {
			continue
		}

		if err := d.commit(ctx, all); err != nil {
			return err
		}
	}
	return nil
}

// wait blocks until a watch fires, the time from nextWakeup elapses, a save is due, or ctx is done. After
// maxIdleWait without an event, it checks for changes that no watch reported.
func (d *dispatcher) wait(ctx context.Context) {
	pause := d.nextWakeup()
	if d.needsSave {
		pause = min(pause, time.Until(d.nextSave))
	}

	t := time.NewTimer(pause)
	defer t.Stop()
	select {
	case <-d.wake:
	case <-t.C:
		if pause == maxIdleWait {
			d.findMissedEvents(ctx)
		}
	case <-ctx.Done():
	}
}
