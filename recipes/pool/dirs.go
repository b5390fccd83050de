package pool

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// allDirs returns the names of the children of a pool's znode.
func allDirs() []string { return recipelayout.ParentZnodes(recipelayout.Pool) }

// missingDirs returns the names in allDirs that do not exist.
func (p pool) missingDirs(ctx context.Context) ([]string, error) {
	names, _, err := p.conn.Children(ctx, p.path)
	return recipelayout.MissingFromPool(names), err
}

// createDirs creates missing children of the pool's znode in one transaction, so that no client sees a new pool
// half-built.
func (p pool) createDirs(ctx context.Context, missing []string) error {
	raced := func(err error) bool { return errors.Is(err, ops.ErrNodeExists) || isOutcomeUnknown(err) }
	stale := false
	return ops.Retry(ctx, raced, func() (err error) { // safe to retry: a duplicate create is rejected
		if stale {
			missing, err = p.missingDirs(ctx)
		}
		stale = true
		if err != nil || len(missing) == 0 {
			return err
		}

		var all []wire.MultiOp
		for _, name := range missing {
			all = append(all, txn.Create(p.subpath(name), nil))
		}
		_, err = p.conn.Multi(ctx, all)
		return err
	})
}

// repair recreates the children that were deleted after the pool was opened, for example by a user who cleared
// the results with 'rm -r'. It fails if the pool's own znode is gone.
func (p pool) repair(ctx context.Context) error {
	missing, err := p.missingDirs(ctx)
	if err != nil {
		return err
	}
	return p.createDirs(ctx, missing)
}

// lacksDir reports whether the transaction all failed with err because the parent of a new znode is missing.
func lacksDir(all []wire.MultiOp, err error) bool {
	return errors.Is(err, ops.ErrNoNode) && slices.ContainsFunc(all, func(op wire.MultiOp) bool {
		return op.Create.Path != "" && op.Create.Path == failedPath(err)
	})
}
