package pool

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Wait blocks until the tasks with the given IDs have finished, and returns their results. If ids is empty,
// it waits for all tasks in the pool. It fails with ops.ErrNoNode if a task does not exist. If limit is not
// 0, it fails with recipes.ErrWaitTimeout after that time.
func Wait(ctx context.Context, c *ops.Conn, path string, ids []string, limit time.Duration) ([]Result, error) {
	w := Waiter{Path: path, Tasks: ids}
	return w.Wait(ctx, c, limit)
}

// Waiter is a configurable form of [Wait] that can be resumed on a new session.
type Waiter struct {
	Path  string
	Tasks []string // if empty, all tasks in the pool
	// Halt makes Wait return the results so far as soon as one of the tasks is dead.
	Halt bool
	// OnResult, if set, is called once for each result as its task finishes. If it returns an error, Wait
	// returns that error.
	OnResult func(Result) error

	reported map[string]int64 // the zxid of each result passed to OnResult, by path
	rollback rollback.Detector

	// outstanding holds the IDs seen as unfinished whose results are still outstanding. It is used only if Tasks is
	// empty.
	outstanding map[string]bool

	removedDeadAtStart uint32 // the result of removedDeadTasks when the wait began
	deadCzxid          int64  // czxid of dead/, which is normally created together with tasks/
}

// Wait is like the function [Wait]. If the session is lost, call it again with a new session to resume.
func (w *Waiter) Wait(ctx context.Context, c *ops.Conn, limit time.Duration) ([]Result, error) {
	if err := c.Sync(ctx, w.Path); err != nil {
		return nil, err
	}

	p := newPool(c, w.Path)
	_, children, err := p.read(ctx, false)
	missing := recipelayout.MissingFromPool(children)

	// Do not recreate a missing tasks/, because a new, empty one would look like success.
	if len(missing) > 0 && err == nil && !slices.Contains(missing, tasksDir) {
		_, err = p.open(ctx, mustExist)
	}
	if err != nil {
		return nil, err
	}

	if w.outstanding == nil && len(w.Tasks) == 0 {
		dead, err := c.Stat(ctx, p.subpath(deadDir))
		if err != nil {
			return nil, err
		}
		w.removedDeadAtStart, w.deadCzxid = removedDeadTasks(dead), dead.Czxid
		w.outstanding = make(map[string]bool)
	}

	waiting, cancel := await.WithOptionalTimeout(ctx, limit, errtext.New(recipes.ErrWaitTimeout, "not all tasks finished in time"))
	defer cancel()
	for {
		halted, err := w.awaitFinished(waiting, p)
		if err != nil {
			return nil, err
		}

		list, err := w.results(ctx, p)
		if err != nil {
			return nil, err
		}

		failed := w.Halt && slices.ContainsFunc(list, func(r Result) bool { return r.State == deadDir })
		if failed || (!halted && len(list) >= len(w.Tasks)) {
			if err := w.report(p, list); err != nil || failed {
				return list, err
			}
			return list, w.checkNoMissedFailure(ctx, p, list)
		}
		// A result disappeared before it could be read, for example because its task was revived. Wait again.
	}
}

// removedDeadTasks returns how many znodes have ever been deleted from dead/, normally by [Forget] or
// [Revive].
func removedDeadTasks(dead ops.Stat) uint32 {
	return childrenEverCreated(dead) - uint32(dead.NumChildren)
}

// checkNoLostPayloads fails if tasks are waiting or assigned although tasks/ is empty. That happens if a user
// deletes tasks/ and another client recreates it. empty is the Stat of the empty listing.
func (p pool) checkNoLostPayloads(ctx context.Context, empty ops.Stat) error {
	waiting, err := p.children(ctx, waitingDir)
	if err != nil {
		return err
	}
	assigned, err := p.listAssigned(ctx)
	if err != nil || len(waiting)+len(assigned) == 0 {
		return err
	}

	if now, err := p.conn.Stat(ctx, p.subpath(tasksDir)); err != nil || now.Pzxid != empty.Pzxid {
		return err // the tasks were submitted after the listing, or a worker has already marked one as dead
	}
	return errtext.New(ops.ErrNoNode, "some tasks cannot finish, because their payloads in %s were deleted", p.subpath(tasksDir))
}

// checkNoMissedFailure prevents Wait from overlooking a failed task. It fails if a task that the waiter saw
// has no result, and another client has deleted a dead task's result during the wait.
func (w *Waiter) checkNoMissedFailure(ctx context.Context, p pool, list []Result) error {
	for _, r := range list {
		delete(w.outstanding, r.Task)
	}
	if len(w.outstanding) == 0 {
		return nil
	}
	if dead, err := p.conn.Stat(ctx, p.subpath(deadDir)); err != nil || removedDeadTasks(dead) == w.removedDeadAtStart {
		return err
	}
	return errtext.New(ops.ErrNoNode, "task %q may have failed: another client deleted its result before it could be read", sortedKeys(w.outstanding)[0])
}

// awaitFinished blocks until all the tasks have finished. It returns halted=true if it stopped early because of Halt.
func (w *Waiter) awaitFinished(ctx context.Context, p pool) (halted bool, err error) {
	var pause time.Duration
	err = reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		await.Sleep(ctx, pause)

		began := time.Now()
		names, stat, change, err := p.conn.ChildrenW(ctx, p.subpath(tasksDir))
		names = recipelayout.WithoutPlaceholders(names)
		if err == nil {
			err = w.rollback.Check(ctx, p.conn.Conn)
		}
		if mayBeRecreated := stat.Czxid != w.deadCzxid || stat.Cversion == 0; err == nil && len(names) == 0 && len(w.Tasks) == 0 && mayBeRecreated {
			err = p.checkNoLostPayloads(ctx, stat)
		}
		if err != nil {
			return false, nil, err
		}

		w.rollback.Observe(p.subpath(tasksDir), stat.Pzxid)
		remaining := toSet(names)
		if w.outstanding != nil {
			maps.Copy(w.outstanding, remaining)
		}

		finishedIDs := slices.DeleteFunc(slices.Clone(w.Tasks), func(id string) bool { return remaining[id] })
		if len(remaining) == 0 || (len(w.Tasks) > 0 && len(finishedIDs) == len(w.Tasks)) {
			return true, nil, nil
		}

		nodes, err := w.earlyResults(ctx, p, finishedIDs)
		if err != nil {
			return false, nil, err
		}

		// After a long listing, pause in proportion to the time that it took.
		pause = 0
		if len(names)+len(nodes) > longListThreshold {
			pause = longListPauseFactor * time.Since(began)
		}

		halted = w.Halt && slices.ContainsFunc(nodes, func(node string) bool { return ops.Parent(node) == p.subpath(deadDir) })
		if halted {
			return true, nil, nil
		}
		return false, change, w.reportNew(ctx, p, nodes)
	})
	return halted, err
}

// earlyResults returns the paths of the results that Halt or OnResult needs while other tasks are still
// unfinished. finishedIDs lists the IDs in w.Tasks that have finished.
func (w *Waiter) earlyResults(ctx context.Context, p pool, finishedIDs []string) ([]string, error) {
	switch {
	case w.OnResult == nil && !w.Halt:
		return nil, nil
	case len(w.Tasks) > 0:
		return p.resultPathsOf(ctx, finishedIDs)
	case w.OnResult == nil:
		return p.resultPaths(ctx, deadDir)
	}
	return p.resultPaths(ctx, doneDir, deadDir)
}

// resultPathsOf returns the result paths of the given tasks, omitting unfinished tasks.
func (p pool) resultPathsOf(ctx context.Context, ids []string) ([]string, error) {
	states, err := p.readStates(ctx, ids)
	if err != nil {
		return nil, err
	}

	var nodes []string
	for _, id := range ids {
		switch state := states[id]; state {
		case "":
			return nil, errtext.New(ops.ErrNoNode, "there is no task %q", id)
		case doneDir, deadDir:
			nodes = append(nodes, p.subpath(state, id))
		}
	}
	return nodes, nil
}

// results returns the results that exist so far for the awaited tasks.
func (w *Waiter) results(ctx context.Context, p pool) ([]Result, error) {
	if len(w.Tasks) == 0 {
		return p.allResults(ctx, doneDir, deadDir)
	}
	nodes, err := p.resultPathsOf(ctx, w.Tasks)
	if err != nil {
		return nil, err
	}
	return p.existingResults(ctx, nodes)
}

// reportNew reads the results at nodes and passes the new ones to OnResult.
func (w *Waiter) reportNew(ctx context.Context, p pool, nodes []string) error {
	// Stop tracking deleted results: a revived task can fail again, which creates a new result at the same
	// path.
	existing := toSet(nodes)
	maps.DeleteFunc(w.reported, func(node string, _ int64) bool { return !existing[node] })
	nodes = slices.DeleteFunc(nodes, func(node string) bool { return w.reported[node] != 0 })
	if w.OnResult == nil || len(nodes) == 0 {
		return nil
	}
	list, err := p.existingResults(ctx, nodes)
	if err != nil {
		return err
	}
	return w.report(p, list)
}

// report passes the new results in list to OnResult, in the order in which the tasks ended.
func (w *Waiter) report(p pool, list []Result) error {
	if w.OnResult == nil {
		return nil
	}

	if w.reported == nil {
		w.reported = make(map[string]int64)
	}

	byEnd := func(a, b Result) int { return cmp.Compare(a.zxid, b.zxid) }
	for _, r := range slices.SortedFunc(slices.Values(list), byEnd) {
		node := p.subpath(r.State, r.Task)
		if w.reported[node] == r.zxid {
			continue
		}
		if err := w.OnResult(r); err != nil {
			return err
		}
		w.reported[node] = r.zxid
		delete(w.outstanding, r.Task)
	}
	return nil
}
