package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Serve is [Queue.Work] with a new session whenever one is lost. dial opens a session; Serve calls
// it until it succeeds, but returns the error of the first call.
func Serve(ctx context.Context, dial func(context.Context) (*ops.Conn, error), at Place, cmd runner.Command, o WorkOptions) error {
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
	for first := true; ; first = false {
		c, err := dial(dialing)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && dialing.Err() != nil:
			return nil
		case err != nil && first:
			return err
		case err != nil:
			ops.Pause(dialing, time.Second/4) // dial does not wait for servers that refuse connections
			continue
		}
		q, err := Open(c, at)
		exists := false
		if err == nil {
			exists, err = q.await(dialing, o)
		}
		if exists {
			err = q.Work(ctx, cmd, o)
		}
		lost := c.Err() != nil || ops.Unanswered(err) || errors.Is(err, lease.ErrSilent)
		_ = c.Close() // if this fails, the session expires
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err == nil || !lost:
			return err
		case dialing.Err() != nil:
			return nil
		}
		if o.Tell != nil {
			o.Tell("the session was lost, so other workers get its items; continuing with a new session")
		}
	}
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
	if o.Tell != nil {
		o.Tell(fmt.Sprintf("there is no queue %s yet", q.path))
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
