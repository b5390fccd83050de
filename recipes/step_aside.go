package recipes

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
)

// awaitAccess blocks a waiter that may not read the znode denied, until it can use its queues again. It steps
// aside if that takes too long.
func (p *Place) awaitAccess(ctx context.Context, denied string, ahead []string) error {
	access := p.access(denied, ahead)
	err := lockout.AwaitReadable(ctx, p.conn.Conn, access.Read...)
	if errors.Is(err, ops.ErrNoAuth) {
		return access.StepAside(err, ahead...)
	}
	return err
}

// access returns the permissions that the waiter needs in order to continue.
func (p *Place) access(denied string, ahead []string) lockout.Access {
	paths := slices.Concat(p.paths(), []string{denied}, ahead[max(len(ahead)-1, 0):])
	if p.opts.Within != "" {
		paths = append(paths, p.opts.Within)
	}
	return lockout.Access{Read: paths, Parents: p.paths()}
}

// stepAsideIfDenied handles the error of a waiter that has just reached the front of the wait queue. Unreadable
// permits must not end the wait, because the predecessor may have stepped aside for the same fault.
func (s *semaphore) stepAsideIfDenied(ctx context.Context, err error) error {
	if !errors.Is(err, ops.ErrNoAuth) || !session.IsOwnedByProgram(ctx) {
		return err
	}
	permits := ops.Join(s.path, recipelayout.Permits)
	access := lockout.Access{Parents: []string{permits}}
	// Check the permissions again after the read, because the ACL may just have been repaired.
	if _, _, readErr := s.conn.Get(ctx, permits); readErr == nil && errors.Is(access.Check(ctx, s.conn), ops.ErrNoAuth) {
		return err
	}
	return access.StepAside(err)
}

// giveUp leaves the queues after a wait has failed with err. It replaces a timeout with ops.ErrNoAuth if the waiter
// is locked out, because such a waiter gets no watch events, and the lock may be free.
func (p *Place) giveUp(ctx context.Context, err error) error {
	if p.leave() && errors.Is(ctx.Err(), context.DeadlineExceeded) && session.IsOwnedByProgram(ctx) {
		return ops.ErrNoAuth
	}
	return err
}
