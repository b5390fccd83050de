// Package container detects znodes that a lock may have created as containers. The servers delete an empty
// container along with its data. They do not reveal whether a znode is a container, so this package infers it
// from the znode's children.
package container

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// maxReads bounds the search. If only locks have been found by then, the subtree is assumed to contain
// nothing else.
const maxReads = 100

// search holds the state of a subtree walk.
type search struct {
	c      *ops.Conn
	reads  int
	locks  int  // number of lock znodes found
	direct bool // whether a lock znode is a direct child of the subtree's root
}

// mayVanish reports whether a znode has had children and has no permanent ones.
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

// IsLock reports whether a znode has lock znodes as children and no permanent children.
func IsLock(ctx context.Context, c *ops.Conn, path string) (bool, error) {
	s := search{c: c}
	vanishes, err := s.mayVanish(ctx, path, true)
	return vanishes && s.direct, err
}

// MayVanish reports whether a znode looks like a container created for locks: it has had children and has no
// permanent ones.
func MayVanish(ctx context.Context, c *ops.Conn, path string) (bool, error) {
	if path == "/" {
		return false, nil
	}
	return (&search{c: c}).mayVanish(ctx, path, true)
}

// Keep adds a placeholder child so that the servers do not delete the znode. It does so only if the subtree
// contains nothing but active locks and the ACL permits it. It sends no request if stat shows no children.
func Keep(ctx context.Context, c *ops.Conn, path string, stat ops.Stat) error {
	if stat.NumChildren == 0 || path == "/" {
		return nil
	}
	err := ops.Retry(ctx, ops.Unanswered, func() error {
		s := search{c: c}
		if vanishes, err := s.mayVanish(ctx, path, true); !vanishes || s.locks == 0 {
			return err
		}
		_, err := c.Recipe(path).Create(ctx, ops.Join(path, recipelayout.Placeholder), nil, ops.CreateOptions{})
		return err
	})
	switch {
	case errors.Is(err, ops.ErrNodeExists), errors.Is(err, ops.ErrNoAuth):
		return nil
	case errors.Is(err, ops.ErrOutcomeUnknown): // the caller's own write has not been sent, so its outcome is not in doubt
		return &ops.Error{Op: "create", Path: path, Err: ops.ErrConnLost}
	}
	return err
}
