package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Serve runs [Queue.Work] and continues on a new session whenever one is lost. dial opens a session. If the
// first call to dial fails, Serve returns the error; later calls are retried until they succeed. Serve closes every
// connection that dial returns, so dial must not return a Conn that the program uses elsewhere.
// [ErrDeadLetter] covers the dead letters of all its sessions.
func Serve(ctx context.Context, dial func(context.Context) (*ops.Conn, error), at Place, cmd runner.Command, o WorkOptions) error {
	var b *batch
	if o.UntilEmpty {
		ctx = rollback.WithDetector(ctx)
		b = new(batch)
	}

	// Closing o.Stop cancels dialing but not ctx, so that the running commands can finish.
	dialing, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() { // exits before Serve returns
		defer close(done)
		select {
		case <-o.Stop:
			stop()
		case <-dialing.Done():
		}
	}()
	defer func() { stop(); <-done }()

	connected := false
	sessions := session.Loop[*ops.Conn]{
		Dial: func(ctx context.Context, _ func(error)) (*ops.Conn, error) {
			c, err := dial(ctx)
			if err != nil && connected && !errors.Is(err, ops.ErrNoServer) && !errors.Is(err, session.ErrDataLost) {
				err = fmt.Errorf("%w: %w", ops.ErrNoServer, err) // session.Loop retries the dial after ErrNoServer
			}
			connected = connected || err == nil
			return c, err
		},
		IsLost: func(c *ops.Conn, err error) bool {
			return c.Err() != nil || ops.Unanswered(err) || errors.Is(err, lease.ErrSilent)
		},
		OnChange: func(c session.Change) {
			switch {
			case o.OnMessage == nil:
			case c.State == session.Lost:
				o.OnMessage("the session was lost, so other workers get its items; continuing with a new session")
			case c.State == session.NoServer, c.Outage > 0:
				o.OnMessage(c.String())
			}
		},
	}
	defer sessions.Close()

	var failed error // Work's error, unless it was a session loss; returned if o.Stop is closed
	err := sessions.Run(dialing, func(c *ops.Conn) error {
		err := workOnSession(ctx, dialing, c, at, cmd, o, b)
		if !sessions.IsLost(c, err) {
			failed = err
		}
		return err
	})

	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case dialing.Err() != nil:
		return cmp.Or(failed, b.err())
	}
	return err
}

// workOnSession waits for the queue to exist, and then runs [Queue.Work] on the session c. Canceling waitCtx
// aborts only the wait.
func workOnSession(ctx, waitCtx context.Context, c *ops.Conn, at Place, cmd runner.Command, o WorkOptions, b *batch) error {
	q, err := Open(c, at)
	if err != nil {
		return err
	}
	q.ownsSession = true
	q.batch = b

	if exists, err := q.awaitQueue(waitCtx, o); !exists {
		return err
	}
	return q.Work(ctx, cmd, o)
}

// awaitQueue blocks until the queue exists and returns true. It rejects a pool. If o.UntilEmpty is set, it does not
// wait. It returns false without an error if the worker should exit.
func (q *Queue) awaitQueue(ctx context.Context, o WorkOptions) (exists bool, err error) {
	err = q.retryRead(ctx, func() (err error) {
		if err = q.conn.Sync(ctx, q.path); err == nil {
			_, exists, err = q.conn.Exists(ctx, q.path)
		}
		if err == nil {
			err = rollback.DetectorOf(ctx).Check(ctx, q.conn)
		}
		return err
	})
	if err == nil && exists {
		err = q.rejectPool(ctx)
		exists = err == nil
	}
	if err != nil && ctx.Err() != nil {
		return false, nil
	}
	if exists || err != nil {
		return exists, err
	}

	if o.OnMessage != nil {
		o.OnMessage(fmt.Sprintf("there is no queue %s yet", q.path))
	}
	if o.UntilEmpty {
		return false, nil
	}

	if err = q.awaitCreation(ctx); err == nil {
		err = q.rejectPool(ctx)
	}
	if ctx.Err() != nil {
		return false, nil
	}
	return err == nil, err
}
