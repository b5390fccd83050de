package ops

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/wire"
)

// Count returns the number of znodes below path. It takes one request, or a walk on servers before 3.6.
func (c *Conn) Count(ctx context.Context, path string) (int, error) {
	if err := CheckPath(path); err != nil {
		return 0, wrapError("count", path, err)
	}

	var r wire.CountResponse
	err := c.doAndDecode(ctx, "count", wire.OpGetAllChildrenNumber, path, &wire.PathRequest{Path: addChroot(c.cfg.Chroot, path)}, &r)
	if !errors.Is(err, ErrUnsupported) {
		return int(r.Total), err
	}

	n := -1
	var failures Failures
	for v, err := range c.Scan(ctx, path, ScanOptions{}) {
		if err != nil {
			return 0, err
		}
		if v.Err != nil {
			failures = append(failures, &Error{"count", v.Path, v.Err})
		}
		n++
	}
	return n, failures.OrNil()
}
