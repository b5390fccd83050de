package pool

import (
	"context"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// A result is the only proof that a task has succeeded, and users prune results. The dispatcher therefore removes
// successful dependencies from the stored descriptors of waiting tasks.
//
// Storing a list after each success would write a number of bytes that is quadratic in its length. The pause between
// saves grows with the lists instead, which bounds the bytes per second.
const (
	minSavePause       = time.Second
	pausePerDependency = 10 * time.Millisecond
)

const (
	maxSaveBytes    = ops.MaxRequest / 4 // per transaction, unless it has only one descriptor
	exitSaveTimeout = 2 * time.Second
)

// saveProgressIfDue calls saveProgress if its pause is over. Otherwise it makes the dispatcher wake up by then.
func (d *dispatcher) saveProgressIfDue(ctx context.Context) error {
	d.needsSave = len(d.backlog.blocked) > 0 || d.hasUnsaved
	if !d.needsSave || time.Now().Before(d.nextSave) {
		return nil
	}

	err := d.saveProgress(ctx)
	d.needsSave = err != nil
	return err
}

// saveBeforeExit records the last successes, because their results may be pruned before the next dispatcher starts.
func (d *dispatcher) saveBeforeExit(ctx context.Context) {
	if !d.conn.Connected() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), exitSaveTimeout)
	defer cancel()

	clear(d.workers)        // the view may still list finished tasks as assigned
	_ = d.saveProgress(ctx) // after a failure, the results remain the only proof
}

// saveProgress removes the successful dependencies from the waiting tasks, in the view and in their znodes.
func (d *dispatcher) saveProgress(ctx context.Context) error {
	var dependents []*taskEntry
	ended := make(map[string]bool)
	open := 0
	for _, e := range d.backlog.byID {
		if len(e.desc.After) > 0 || e.hasUnsaved {
			dependents = append(dependents, e)
		}
		open += len(e.desc.After)
		for _, dep := range e.desc.After {
			if !d.isUnfinished(dep) {
				ended[dep] = true
			}
		}
	}
	d.nextSave = time.Now().Add(minSavePause + time.Duration(open)*pausePerDependency)

	// Scheduling looks at a task's dependencies only once the first of them has ended.
	states, err := d.readStates(ctx, sortedKeys(ended))
	if err != nil {
		return err
	}
	changed := false
	for _, e := range dependents {
		changed = d.dropDone(e, states) || changed
	}
	if changed {
		d.backlog.reindex()
		d.wakeUp() // a task may have become runnable
	}

	unsaved := slices.DeleteFunc(dependents, func(e *taskEntry) bool { return !e.hasUnsaved })
	slices.SortFunc(unsaved, compareSchedulingOrder)
	if err := d.storeDescriptors(ctx, unsaved); err != nil {
		return err
	}
	d.hasUnsaved = false
	return nil
}

// storeDescriptors replaces the stored descriptors of waiting tasks with those in the view.
func (d *dispatcher) storeDescriptors(ctx context.Context, list []*taskEntry) error {
	list, err := d.refreshVersions(ctx, list)
	if err != nil {
		return err
	}

	for len(list) > 0 {
		var all []wire.MultiOp
		size := 0
		for _, e := range list[:min(len(list), assignBatchSize)] {
			path, data := d.descriptorPath(e), marshalJSON(e.desc)
			size += len(path) + len(data)
			if size > maxSaveBytes && len(all) > 0 {
				break
			}
			all = append(all, ops.SetOp(path, data, e.stat.Version))
		}

		if err := d.commit(ctx, all); err != nil {
			return err
		}
		for _, e := range list[:len(all)] {
			e.hasUnsaved = false
			e.stat.Version++
		}
		list = list[len(all):]
	}
	return nil
}

// refreshVersions reads the versions of the tasks' descriptors, because a save whose reply was lost may have changed
// them. It returns the tasks that have not been canceled or submitted again since the view read them.
func (d *dispatcher) refreshVersions(ctx context.Context, list []*taskEntry) ([]*taskEntry, error) {
	if len(list) == 0 {
		return nil, nil
	}

	paths := make([]string, len(list))
	for i, e := range list {
		paths[i] = d.descriptorPath(e)
	}
	found, err := d.conn.ReadAll(ctx, paths, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}

	var same []*taskEntry
	for i, e := range list {
		if found[i].Err == nil && found[i].Stat.Czxid == e.stat.Czxid {
			e.stat = found[i].Stat
			same = append(same, e)
		}
	}
	return same, nil
}
