package queue

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/callback"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Serve is [Queue.Work] with a new session whenever one is lost. dial opens a session; Serve calls
// it until it succeeds, but returns the error of the first call.
func Serve(ctx context.Context, dial func(context.Context) (*ops.Conn, error), at Place, cmd runner.Command, o WorkOptions) error {
	o.OnMessage = callback.Or(o.OnMessage, o.Tell)
	dialing, stop := context.WithCancel(ctx)
	defer stop()
	done := make(chan struct{})
	go func() { // ends with Serve at the latest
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
			if err != nil && connected && !errors.Is(err, ops.ErrNoServer) {
				err = fmt.Errorf("%w: %w", ops.ErrNoServer, err) // so that dial is called again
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
			case c.State == session.NoServer:
				o.OnMessage(c.String())
			}
		},
	}
	defer sessions.Close()
	var failed error // of the work; a lost session is no failure of a worker that was told to stop
	err := sessions.Run(dialing, func(c *ops.Conn) error {
		err := workOn(ctx, dialing, c, at, cmd, o)
		if !sessions.IsLost(c, err) {
			failed = err
		}
		return err
	})
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case dialing.Err() != nil:
		return failed
	}
	return err
}

// workOn waits for the queue until waiting ends, and works on it with one session.
func workOn(ctx, waiting context.Context, c *ops.Conn, at Place, cmd runner.Command, o WorkOptions) error {
	q, err := Open(c, at)
	if err != nil {
		return err
	}
	if exists, err := q.await(waiting, o); !exists {
		return err
	}
	return q.Work(ctx, cmd, o)
}

// await reports whether the queue exists. Unless the worker is to drain it, await waits for the
// queue. It returns false without an error if the worker has nothing more to do.
func (q *Queue) await(ctx context.Context, o WorkOptions) (exists bool, err error) {
	err = q.retryRead(ctx, func() (err error) {
		if err = q.c.Sync(ctx, q.path); err == nil {
			_, exists, err = q.c.Exists(ctx, q.path)
		}
		return err
	})
	if exists || err != nil {
		return exists, err
	}
	if o.OnMessage != nil {
		o.OnMessage(fmt.Sprintf("there is no queue %s yet", q.path))
	}
	if o.Drain {
		return false, nil
	}
	err = q.awaitCreation(ctx)
	if ctx.Err() != nil {
		return false, nil
	}
	return err == nil, err
}
