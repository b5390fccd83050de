// Package lockout lets a process step aside after it has lost its permissions; see [session.Stall]. Such a
// process cannot delete its znodes, so it must end its session. Recipes request that only if
// [session.IsOwnedByProgram] is true.
package lockout

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// WatchContext returns the context for a watch of a process that blocks others while it waits. If the watch fails
// with ops.ErrNoAuth, the caller must call [AwaitReadable].
func WatchContext(ctx context.Context) context.Context {
	if session.IsOwnedByProgram(ctx) {
		return session.ReportDenial(ctx)
	}
	return ctx
}

// AwaitReadable polls znodes after a denial, until all are readable or deleted. It returns ops.ErrNoAuth when it
// is time to step aside.
func AwaitReadable(ctx context.Context, c *ops.Conn, paths ...string) error {
	var stall session.Stall
	for {
		err := Access{Read: paths}.Check(ctx, c)
		denied := errors.Is(err, ops.ErrNoAuth)
		switch {
		case denied && stall.Fail(c):
			return err
		case !await.Sleep(ctx, time.Second): // after a success, this lets a recursive ACL change finish
			if denied && errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return err
			}
			return context.Cause(ctx)
		case !denied && !ops.Transient(err):
			return err
		}
	}
}

// Access lists the permissions that a process needs.
type Access struct {
	Read    []string // a missing znode counts as readable
	Parents []string // znodes whose children the process lists, creates and deletes
}

// Check returns nil if the session has the permissions. It changes nothing, because the last operation of
// each transaction always fails.
func (a Access) Check(ctx context.Context, c *ops.Conn) error {
	for _, path := range a.Read {
		if _, _, err := c.Get(ctx, path); err != nil && !errors.Is(err, ops.ErrNoNode) {
			return err
		}
	}

	for _, path := range a.Parents {
		child := ops.Join(path, probeName)
		_, err := c.Multi(ctx, []wire.MultiOp{txn.CheckExists(path), txn.Create(child, nil), txn.Delete(child), txn.CheckExists(child)})
		// The servers delete an empty container, and the process would have to create it again.
		for path != "/" && isMissing(ctx, c, path) {
			path = ops.Parent(path)
			child = ops.Join(path, probeName)
			_, err = c.Multi(ctx, []wire.MultiOp{txn.Create(child, nil), txn.CheckExists(ops.Join(child, probeName))})
		}
		if !errors.Is(err, ops.ErrNoNode) {
			return err
		}
	}
	return nil
}

const probeName = "zooctl-access-check"

func isMissing(ctx context.Context, c *ops.Conn, path string) bool {
	_, exists, err := c.Exists(ctx, path)
	return err == nil && !exists
}

// turnInterval is the time that a locked-out process waits for a repair for each awaited znode.
const turnInterval = 50 * time.Second

// StepAside returns the error that makes a [session.Loop] end the session and wait for the permissions.
//
// awaited lists the znodes, if any, whose deletion the process was waiting for. Once they are gone, the
// process rejoins even without the permissions, so that it fails instead of waiting forever.
func (a Access) StepAside(denial error, awaited ...string) error {
	checkedAt, hasTurn := time.Now(), false
	return &session.StalledError[*ops.Conn]{
		Err: errtext.New(ops.ErrNoAuth, "%v", denial),
		MayRejoin: func(ctx context.Context, c *ops.Conn) bool {
			if len(awaited) > 0 && time.Since(checkedAt) >= turnInterval {
				checkedAt = time.Now()
				if isMissing(ctx, c, awaited[0]) {
					awaited = awaited[1:]
					hasTurn = len(awaited) == 0
				}
			}
			return hasTurn || a.Check(ctx, c) == nil
		},
	}
}
