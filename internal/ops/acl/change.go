package acl

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// Changed holds a znode's ACL after an edit (List) and before it (Old).
type Changed struct {
	List
	Old []wire.ACL
}

// maxChangeAttempts limits how often an ACL is read again because another client has changed it.
const maxChangeAttempts = 100

// Change applies edit to the ACLs of the znodes at paths. Each ACL version must equal version, unless that is
// [ops.Any]. Missing znodes are skipped. If some ACLs cannot be changed, Change updates the rest and returns
// [ops.Failures]. After any other error, it returns the changes confirmed so far. progress may be nil.
func Change(ctx context.Context, conn *ops.Conn, paths []string, version int32, edit Edit, progress ops.Progress) ([]Changed, error) {
	var all []Changed
	var failures ops.Failures
	for batch := range slices.Chunk(paths, batchSize) {
		found, err := conn.ACLs(ctx, batch)
		if err != nil {
			return all, err
		}

		changes := make([]change, len(batch))
		err = await.ForEach(ctx, len(batch), func(ctx context.Context, i int) error {
			changes[i] = change{path: batch[i], FoundACL: found[i]}
			err := changes[i].run(ctx, conn, version, edit)
			changes[i].finished = err == nil
			return err
		})

		for _, c := range changes {
			switch {
			case !c.finished:
			case c.Err == nil:
				all = append(all, Changed{List{c.path, c.Stat.Aversion, c.newACL}, c.ACL})
			case !errors.Is(c.Err, ops.ErrNoNode):
				failures = append(failures, &ops.Error{Op: "acl", Path: c.path, Err: c.Err})
			}
		}
		if err != nil {
			return all, err
		}

		if progress != nil {
			progress.Set(len(all))
		}
	}

	return all, failures.OrNil()
}

// change is the state of one ACL edit. Err is set if the edit fails for this znode.
type change struct {
	ops.FoundACL
	path     string
	newACL   []wire.ACL
	finished bool // the edit was confirmed or rejected
}

// run applies edit with compare-and-set retries. It stores errors specific to this znode in c.Err and returns
// any other error.
func (c *change) run(ctx context.Context, conn *ops.Conn, version int32, edit Edit) error {
	for try := 1; c.Err == nil; try++ {
		c.newACL, c.Err = edit(c.ACL)
		if version != ops.Any && version != c.Stat.Aversion {
			c.Err = ops.ErrBadVersion
		}
		if c.Err != nil || slices.Equal(c.newACL, c.ACL) {
			return nil
		}

		var err error
		c.Stat, err = conn.SetACL(ctx, c.path, c.newACL, c.Stat.Aversion)
		if errors.Is(err, ops.ErrBadVersion) && try < maxChangeAttempts {
			if c.ACL, c.Stat, err = conn.ACL(ctx, c.path); err == nil {
				continue
			}
		}

		var refused ops.Failures
		if err := refused.Add(err); err != nil || len(refused) == 0 {
			return err
		}
		c.Err = refused[0].Err
	}
	return nil
}
