package ops

import (
	"context"
	"errors"
)

// maxUpdateAttempts limits how often a value is read again because another client has changed it.
const maxUpdateAttempts = 100

// Update performs a read-modify-write: it replaces the data of a znode with the result of edit. If another
// client changes or recreates the znode meanwhile, Update calls edit again with the new data. It never
// retries a write whose outcome is unknown.
func (c *Conn) Update(ctx context.Context, path string, edit func(data []byte, stat Stat) ([]byte, error)) (Stat, error) {
	for try := 1; ; try++ {
		data, stat, err := c.Get(ctx, path)
		if err != nil {
			return stat, err
		}

		data, err = edit(data, stat)
		if err != nil {
			return stat, wrapError("set", path, err)
		}

		stat, err = c.setUnchanged(ctx, path, data, stat)
		if !errors.Is(err, ErrBadVersion) || try == maxUpdateAttempts {
			return stat, err
		}
	}
}

// setUnchanged replaces the data of a znode that still has the czxid and version in seen. Otherwise it fails
// with [ErrBadVersion]. Servers compare only versions, so it reads the czxid one round trip before the write.
func (c *Conn) setUnchanged(ctx context.Context, path string, data []byte, seen Stat) (Stat, error) {
	now, err := c.Stat(ctx, path)
	if err != nil {
		return now, err
	}
	if now.Czxid != seen.Czxid {
		return now, wrapError("set", path, ErrBadVersion)
	}
	return c.Set(ctx, path, data, seen.Version)
}
