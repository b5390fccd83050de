// Package container deals with znodes that a lock may have created. Those are containers, which the servers delete
// with their data when they are empty. Servers do not tell a container from a persistent znode, so only the content can.
package container

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// maxReads limits the search. If it has found nothing but locks by then, it assumes that there is nothing else.
const maxReads = 100

// search looks through a subtree.
type search struct {
	c      *ops.Conn
	reads  int
	locks  int  // znodes of clients that it has found
	direct bool // one of them is a child of the top
}

// mayVanish reports whether a znode has had children, and has none that will stay.
func (s *search) mayVanish(ctx context.Context, path string, top bool) (bool, error) {
	if s.reads++; s.reads > maxReads {
		return true, nil
	}
	names, stat, err := s.c.Children(ctx, path)
	switch {
	case errors.Is(err, ops.ErrNoNode) && !top:
		return true, nil
	case errors.Is(err, ops.ErrNoAuth), err == nil && stat.Cversion == 0:
		return false, nil
	case err != nil:
		return false, err
	}
	for _, name := range names {
		if _, _, isClient := recipelayout.Split(name); isClient {
			s.locks++
			s.direct = s.direct || top
		} else if vanishes, err := s.mayVanish(ctx, ops.Join(path, name), false); !vanishes {
			return false, err
		}
	}
	return true, nil
}

// IsLock reports whether a znode has clients of a lock as children, and no child that will stay.
func IsLock(ctx context.Context, c *ops.Conn, path string) (bool, error) {
	s := search{c: c}
	vanishes, err := s.mayVanish(ctx, path, true)
	return vanishes && s.direct, err
}

// MayVanish reports whether a znode looks like one that locks have left: it has had children, and has none that will
// stay.
func MayVanish(ctx context.Context, c *ops.Conn, path string) (bool, error) {
	if path == "/" {
		return false, nil
	}
	return (&search{c: c}).mayVanish(ctx, path, true)
}

// Keep makes sure that the servers do not delete the znode with this stat, if it has nothing but locks in use below it
// and the ACL allows a child. It sends no request for one without children.
func Keep(ctx context.Context, c *ops.Conn, path string, stat ops.Stat) error {
	if stat.NumChildren == 0 || path == "/" {
		return nil
	}
	err := ops.Retry(ctx, ops.Unanswered, func() error {
		s := search{c: c}
		if vanishes, err := s.mayVanish(ctx, path, true); !vanishes || s.locks == 0 {
			return err
		}
		_, err := c.Recipe(path).Create(ctx, ops.Join(path, recipelayout.Keeper), nil, ops.CreateOptions{})
		return err
	})
	switch {
	case errors.Is(err, ops.ErrNodeExists), errors.Is(err, ops.ErrNoAuth):
		return nil
	case errors.Is(err, ops.ErrOutcomeUnknown): // that is not about the caller's write
		return &ops.Error{Op: "create", Path: path, Err: ops.ErrConnLost}
	}
	return err
}
