package counter

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Next returns a number that is unique for path and greater than all numbers returned before. It writes to
// the znode and returns the new version. Numbers may be skipped. The znode is created if it is missing, and
// must not be used for anything else.
func Next(ctx context.Context, c *ops.Conn, path string) (uint32, error) {
	for {
		stat, err := incrementVersion(ctx, c, path)
		if reread.ShouldRetry(ctx, err) {
			continue // if the write was applied, its number is skipped
		}
		if err == nil && stat.Version == 0 { // the version has wrapped around
			err = errtext.New(ErrRange, "the sequence is exhausted; delete the znode to start again from 1")
		}
		return uint32(stat.Version), wrapError(path, err)
	}
}

// incrementVersion increments the version of the znode at path, which must have no data, and creates the
// znode if necessary. It writes null instead of empty data. Package backup takes that as a sign that the
// version is a counter and must be preserved, even if the znode has children.
func incrementVersion(ctx context.Context, c *ops.Conn, path string) (ops.Stat, error) {
	data, stat, err := c.Get(ctx, path)
	if err == nil {
		err = New(c, path, Text).ensurePersistent(ctx, stat)
	}
	if errors.Is(err, ops.ErrNoNode) {
		_, err = c.Recipe(path).Create(ctx, path, nil, ops.CreateOptions{Parents: true})
		if errors.Is(err, ops.ErrNodeExists) {
			return incrementVersion(ctx, c, path) // start over: a lock may have created the znode as a container
		}
	}
	if err != nil {
		return ops.Stat{}, err
	}

	if len(data) > 0 {
		return ops.Stat{}, errtext.New(ErrFormat, "the znode contains data, but this command needs an empty znode and would erase the data; use a separate znode for the counter")
	}
	return c.Set(ctx, path, nil, ops.Any)
}
