package pool

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Revive puts dead tasks back into the pool as if they were new: those named, or all. Tasks that
// are dead only because they need these come back too. It returns the names of all revived tasks.
// If a named task needs one that would stay dead, it revives none and fails with recipes.ErrBadData.
func Revive(ctx context.Context, c *ops.Conn, path string, ids []string) ([]string, error) {
	p, _, err := openPool(ctx, c, path, false)
	all := len(ids) == 0
	if err == nil && all {
		ids, err = p.children(ctx, dead)
	}
	if err != nil {
		return nil, err
	}
	named, err := p.results(ctx, p.subpaths(dead, ids))
	if err != nil {
		return nil, err
	}
	for _, r := range named {
		if r.State == "" {
			return nil, errtext.New(ops.ErrNoNode, "no task %s is dead", r.Task)
		}
		if r.Why == noPayload && !all {
			return nil, errtext.New(recipes.ErrBadData, "task %s cannot run, because %s: forget it and submit it again", r.Task, noPayload)
		}
	}
	// The dispatcher may still be marking dependents as dead, so look again until there are none.
	revived := []string{}
	for {
		list, err := p.endedResults(ctx, dead)
		if err == nil {
			list, err = toRevive(list, set(ids), set(revived))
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

// toRevive chooses among the dead tasks: the named ones and their dependents, unless they were
// revived already. Needed tasks come first, since a task that needs a dead one would die again.
func toRevive(results []Result, named, revived map[string]bool) ([]Result, error) {
	stillDead := make(map[string]*Result, len(results))
	list := make([]Task, len(results))
	for i, r := range results {
		stillDead[r.Task] = &results[i]
		list[i] = Task{ID: r.Task, After: r.order.After}
	}
	list, err := inOrder(list)
	if err != nil {
		return nil, err
	}
	var chosen []Result
	for _, t := range list {
		r := stillDead[t.ID]
		diedOfNeed := slices.ContainsFunc(t.After, func(need string) bool { return r.Why == needsDead(need) })
		needsRevived := slices.ContainsFunc(t.After, func(need string) bool { return revived[need] })
		blocker := slices.IndexFunc(t.After, func(need string) bool { return stillDead[need] != nil })
		switch {
		case revived[t.ID], r.Why == noPayload:
		case named[t.ID] && blocker >= 0:
			need := t.After[blocker]
			return nil, errtext.New(recipes.ErrBadData, "task %s needs %s, which is dead: try %s again, too", t.ID, need, need)
		case named[t.ID], diedOfNeed && needsRevived && blocker < 0:
			chosen = append(chosen, *r)
			revived[t.ID] = true
			delete(stillDead, t.ID)
		}
	}
	return chosen, nil
}

// noPayload is the reason of a task that must not be revived, since it would run with an empty payload.
const noPayload = "its payload was deleted"

// needsDead is the reason of a task that needs a dead one. Revive recognizes stored results by this
// text, so it must not change.
func needsDead(need string) string { return "it needs " + need + ", which is dead" }

func (p pool) revive(ctx context.Context, r Result) error {
	old := r.order
	fresh := order{Priority: old.Priority, Tags: old.Tags, After: old.After, Tries: old.Tries, Line: old.Line}
	_, err := p.c.Multi(ctx, []wire.MultiOp{
		txn.Delete(p.subpath(dead, r.Task)),
		txn.Create(p.subpath(tasks, r.Task), r.Payload),
		txn.Create(p.subpath(waiting, r.Task), marshalJSON(fresh)),
	})
	return err
}
