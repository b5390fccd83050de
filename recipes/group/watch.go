package group

import (
	"cmp"
	"context"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// Watch calls update with all members of the group at path, sorted by ID, at once and after each change. A group that
// does not exist is empty. Changes that happen during a call are merged into the next one, and a list may be repeated.
// update may keep the list, but must not modify a member's Data.
//
// A list never shows half of a transaction, unless members keep changing before they can be read; see
// [watch.Watcher.Lists].
//
// Watch uses a clone of c. After the first call of update, it waits out outages. It returns when ctx is done, the
// session of c ends, or a member may not be read.
func Watch(ctx context.Context, c *ops.Conn, path string, update func([]Entry)) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() { // exits when Watch returns
		select {
		case <-c.Lost():
			stop(c.Err())
		case <-ctx.Done():
		}
	}()

	err := deliverLists(ctx, cloner(c), path, update)
	return cmp.Or(context.Cause(ctx), err)
}

// deliverLists calls update with each list, until it fails.
func deliverLists(ctx context.Context, dial watch.Dial, path string, update func([]Entry)) error {
	w, err := watch.Open(ctx, dial, watchOptions(path))
	if err != nil {
		return err
	}
	defer w.Close()

	for list, err := range w.Lists(ctx) {
		if err != nil {
			return err
		}

		members := make([]Entry, len(list))
		for i, z := range list {
			members[i] = Entry{ID: ops.Base(z.Path), Data: z.Data, Since: z.Stat.Created()}
		}
		update(members)
	}
	return nil
}

// cloner returns a Dial that opens clones of c.
func cloner(c *ops.Conn) watch.Dial {
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		// A clone sees only what c has seen, and an earlier clone may have been on a server that is further ahead.
		if c.Seen() < seen {
			if err := c.Sync(ctx, "/"); err != nil {
				return nil, err
			}
		}
		return c.Clone(ctx)
	}
}
