package holding

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
)

// Resource is something that clients queue for: a lock, a permit or leadership.
type Resource struct {
	Name string // description for messages, such as "the lock"

	acquire func(ctx context.Context, conn *ops.Conn, paths []string, opts recipes.LockOptions) (*recipes.Held, error)
	// follow returns a reader for the session's position at path.
	follow func(conn *ops.Conn, path string) positionReader
	// runContext returns the context for the command that runs while the resource is held, and a function
	// that cancels it.
	runContext func(ctx context.Context, conn *ops.Conn, held *recipes.Held) (context.Context, func())
}

// Lock returns the resource that consists of the locks at all of a request's paths.
func Lock() Resource {
	return Resource{Name: "the lock", acquire: recipes.AcquireAll, follow: followLock, runContext: sameContext}
}

// Permit returns the resource for one permit of a semaphore with the given size.
func Permit(permits int) Resource {
	request := recipes.PermitRequest{Permits: permits}
	acquire := func(ctx context.Context, conn *ops.Conn, paths []string, opts recipes.LockOptions) (*recipes.Held, error) {
		return request.Acquire(ctx, conn, paths[0], opts)
	}
	return Resource{Name: "a permit", acquire: acquire, follow: followSemaphore, runContext: sameContext}
}

// Leadership returns the resource for an election. The leader's command is cancelled when the leader is asked
// to resign.
func Leadership() Resource {
	term := func(ctx context.Context, conn *ops.Conn, held *recipes.Held) (context.Context, func()) {
		// Only a request to resign cancels the command. The runner watches the lease itself, and would report a
		// loss that it learned of through the context as an ordinary stop.
		run, cancel := context.WithCancelCause(ctx)
		term, endTerm := election.Term(ctx, conn, held.Node())
		context.AfterFunc(term, func() {
			if cause := context.Cause(term); errors.Is(cause, election.ErrResign) {
				cancel(cause)
			}
		})
		return run, func() {
			endTerm()
			cancel(nil)
		}
	}
	return Resource{Name: "leadership", acquire: acquireLeadership, follow: followLock, runContext: term}
}

func sameContext(ctx context.Context, _ *ops.Conn, _ *recipes.Held) (context.Context, func()) {
	return ctx, func() {}
}

func acquireLeadership(ctx context.Context, conn *ops.Conn, paths []string, opts recipes.LockOptions) (*recipes.Held, error) {
	held, err := recipes.Acquire(ctx, conn, paths[0], opts)
	if errors.Is(err, recipes.ErrBusy) {
		err = errtext.New(recipes.ErrBusy, "another candidate is the leader")
	}
	return held, err
}
