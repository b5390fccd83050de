package pool

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// SubmitMissing is an idempotent form of [Submit]. It skips tasks whose IDs are already in the pool, whether
// unfinished, done or dead. Every task must have an ID.
func SubmitMissing(ctx context.Context, c *ops.Conn, path string, list []Task) (submitted []string, err error) {
	return new(Submitter).SubmitMissing(ctx, c, path, list)
}

// SubmitMissing is like the function [SubmitMissing], but reports warnings to s.OnMessage.
func (s *Submitter) SubmitMissing(ctx context.Context, c *ops.Conn, path string, list []Task) (submitted []string, err error) {
	for _, t := range list {
		if t.ID == "" {
			return nil, errtext.New(recipes.ErrBadData, "every task must have an id, so that tasks already in the pool can be skipped")
		}
		if err := t.Check(); err != nil {
			return nil, err
		}
	}
	if list, err = sortByDependencies(list); err != nil {
		return nil, err
	}

	p, _, err := openPool(ctx, c, path, mayCreate)
	if err != nil {
		return nil, err
	}

	for conflictErr := error(nil); ; {
		missing, err := p.missingTasks(ctx, list)
		if err != nil || len(missing) == 0 {
			return submitted, err
		}
		if conflictErr != nil && len(missing) == len(list) {
			return submitted, conflictErr
		}

		ids, err := s.Submit(ctx, c, path, missing)
		submitted = append(submitted, ids...)
		if !errors.Is(err, ops.ErrNodeExists) {
			return submitted, err
		}
		list, conflictErr = missing, err // another client submitted one of the tasks first; retry with the rest
	}
}

func (p pool) missingTasks(ctx context.Context, list []Task) ([]Task, error) {
	if err := p.conn.Sync(ctx, p.path); err != nil {
		return nil, err
	}
	ids := make([]string, len(list))
	for i, t := range list {
		ids[i] = t.ID
	}
	states, err := p.readStates(ctx, ids)
	return slices.DeleteFunc(slices.Clone(list), func(t Task) bool { return states[t.ID] != "" }), err
}
