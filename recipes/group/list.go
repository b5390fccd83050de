package group

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Entry is a member of a group.
type Entry struct {
	ID    string
	Data  []byte    // the member's znode data; [List] omits it unless long is true
	Since time.Time // when the member joined; [List] omits it unless long is true
}

// List returns the members of the group at path, sorted by ID. If long is set, it also fills in Data and
// Since.
func List(ctx context.Context, c *ops.Conn, path string, long bool) ([]Entry, error) {
	names, _, err := c.Children(ctx, path)
	if err != nil {
		return nil, err
	}

	names = recipelayout.WithoutPlaceholders(names)
	slices.Sort(names)
	all := make([]Entry, len(names))
	for i, name := range names {
		all[i].ID = name
	}
	if !long {
		return all, nil
	}

	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = ops.Join(path, name)
	}
	found, err := c.ReadAll(ctx, paths, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}

	present := all[:0]
	for i, f := range found {
		switch {
		case errors.Is(f.Err, ops.ErrNoNode): // the member left after the listing
		case f.Err != nil:
			return nil, &ops.Error{Op: "get", Path: paths[i], Err: f.Err}
		default:
			present = append(present, Entry{ID: names[i], Data: f.Data, Since: f.Stat.Created()})
		}
	}
	return present, nil
}

// Gather blocks until the group at path has at least n members, and returns the member count. If try is set,
// it fails with [recipes.ErrBusy] instead of blocking.
func Gather(ctx context.Context, c *ops.Conn, path string, n int, try bool) (count int, err error) {
	err = reread.Until(ctx, try, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		names, _, change, err := c.ChildrenW(ctx, path)
		if errors.Is(err, ops.ErrNoNode) { // no member has joined yet
			_, present, created, err := c.ExistsW(ctx, path)
			if present {
				created = nil // the path has just been created; a nil watch makes Until reread immediately
			}
			return false, created, err
		}
		count = len(recipelayout.WithoutPlaceholders(names))
		return err == nil && count >= n, change, err
	})
	return count, err
}
