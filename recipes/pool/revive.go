package pool

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Revive resubmits dead (permanently failed or canceled) tasks as if they were new: those with the given IDs,
// or all of them if ids is empty. Tasks that died only because they depend on these are revived too. It
// returns the IDs of all revived tasks.
//
// If a requested task depends on a task that would stay dead, Revive revives nothing and fails with
// recipes.ErrBadData. A task whose payload was deleted cannot be revived. It causes the same error if it is
// listed in ids, and is otherwise skipped.
func Revive(ctx context.Context, c *ops.Conn, path string, ids []string) ([]string, error) {
	p, _, err := openPool(ctx, c, path, mustExist)
	all := len(ids) == 0
	if err == nil && all {
		ids, err = p.children(ctx, deadDir)
	}
	if err != nil {
		return nil, err
	}

	requested, err := p.readResults(ctx, p.subpaths(deadDir, ids))
	if err != nil {
		return nil, err
	}
	for _, r := range requested {
		if r.State == "" {
			return nil, errtext.New(ops.ErrNoNode, "there is no dead (permanently failed) task %q to retry", r.Task)
		}
		if r.Why == reasonPayloadDeleted && !all {
			return nil, errtext.New(recipes.ErrBadData, "task %q cannot run, because %s: remove the task's result and submit the task again", r.Task, reasonPayloadDeleted)
		}
	}

	// The dispatcher may still be marking dependents as dead, so look again until there are none.
	revived := []string{}
	for {
		list, err := p.allResults(ctx, deadDir)
		if err == nil {
			list, err = selectTasksToRevive(list, toSet(ids), toSet(revived))
		}
		if err != nil || len(list) == 0 {
			return revived, err
		}

		for _, r := range list {
			if err := p.revive(ctx, r); err != nil {
				return revived, err
			}
			revived = append(revived, r.Task)
		}
	}
}

// selectTasksToRevive selects the requested dead tasks and their dependents, except those already revived. Dependencies
// come first, since a task with a dead dependency would die again.
func selectTasksToRevive(results []Result, requested, revived map[string]bool) ([]Result, error) {
	stillDead := make(map[string]*Result, len(results))
	list := make([]Task, len(results))
	for i, r := range results {
		stillDead[r.Task] = &results[i]
		list[i] = Task{ID: r.Task, After: r.desc.After}
	}

	list, err := sortByDependencies(list)
	if err != nil {
		return nil, err
	}

	var chosen []Result
	for _, t := range list {
		r := stillDead[t.ID]
		diedOfDependency := slices.ContainsFunc(t.After, func(dep string) bool { return r.Why == deadDependencyReason(dep) })
		dependencyRevived := slices.ContainsFunc(t.After, func(dep string) bool { return revived[dep] })
		blocker := slices.IndexFunc(t.After, func(dep string) bool { return stillDead[dep] != nil })
		switch {
		case revived[t.ID], r.Why == reasonPayloadDeleted:
		case requested[t.ID] && blocker >= 0:
			dep := t.After[blocker]
			return nil, errtext.New(recipes.ErrBadData, "task %q depends on %q, which is dead (failed permanently): retry %q as well", t.ID, dep, dep)
		case requested[t.ID], diedOfDependency && dependencyRevived && blocker < 0:
			chosen = append(chosen, *r)
			revived[t.ID] = true
			delete(stillDead, t.ID)
		}
	}

	return chosen, nil
}

// reasonPayloadDeleted is the failure reason of a task whose payload was deleted. Such a task must not be revived, since
// it would run with an empty payload.
const reasonPayloadDeleted = "its payload was deleted"

// deadDependencyReason returns the failure reason of a task with a dead dependency. Revive matches this text
// in stored results, so it must not change.
func deadDependencyReason(dep string) string { return "it needs " + dep + ", which is dead" }

func (p pool) revive(ctx context.Context, r Result) error {
	old := r.desc
	fresh := descriptor{Priority: old.Priority, Tags: old.Tags, After: old.After, Tries: old.Tries, Line: old.Line}
	_, err := p.conn.Multi(ctx, []wire.MultiOp{
		txn.Delete(p.subpath(deadDir, r.Task)),
		txn.Create(p.subpath(tasksDir, r.Task), r.Payload),
		txn.Create(p.subpath(waitingDir, r.Task), marshalJSON(fresh)),
	})
	return err
}
