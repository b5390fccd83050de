// Package holding implements the life cycle that locks, semaphore permits and leadership share: wait for the
// resource, do work while holding it, and release it.
package holding

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Client provides a request with ZooKeeper sessions and ways to report progress.
type Client struct {
	Sessions     *target.Sessions
	AskedTimeout time.Duration // the session timeout that the user has set, or 0
	Notice       func(string)
	Warn         func(string)             // like Notice, but --quiet does not hide it
	OnEvent      func(event, path string) // called with runner.EventWaiting and runner.EventReleased
	Stderr       io.Writer                // if it is a terminal, a status line there shows the queue position

	// Interactive means that the user can answer prompts. Only then does a waiter show a status line.
	Interactive bool

	SpeaksForUnit bool // report the request's state to systemd
}

// Request describes an attempt to acquire a lock, a semaphore permit or leadership.
type Request struct {
	recipes.LockOptions

	Resource Resource
	Paths    []string // the resource's znode paths; only locks support more than one
	Verbose  bool     // show the queue position even without a terminal

	onAcquired func(path string) (done func()) // if set, Run calls it before the command starts, and done afterwards

	shownHolder string // the last holder in the status line; read it only while the line is hidden
}

// Result is the outcome of a request.
type Result struct {
	runner.Outcome

	WasHeld bool // the resource was acquired and the work was started
}

// Run acquires the resource, and runs a command while it is held.
func (r *Request) Run(ctx context.Context, c Client, cmd runner.Command) (Result, error) {
	if err := cmd.Check(); err != nil {
		return Result{}, err
	}

	var out runner.Outcome
	path := r.Paths[0]
	r.Guard = !cmd.NoGuard
	if r.Guard && !r.Try {
		defer runner.PrepareGuard()()
	}

	// Report readiness to systemd while waiting too, because a standby may wait for days.
	ready := func(state string) {
		if c.SpeaksForUnit {
			sdnotify.Ready(state + " " + r.Resource.Name + " at " + path)
		}
	}

	wasHeld, err := r.whileHeld(ctx, c, func() { ready("waiting for") }, func(conn *ops.Conn, held *recipes.Held) (err error) {
		ready("holding")
		if r.onAcquired != nil {
			defer r.onAcquired(path)()
		}

		runCtx, stop := r.Resource.runContext(ctx, conn, held)
		defer stop()
		out, err = held.Run(runCtx, cmd)
		switch {
		case out.Lost:
			ready("lost")
		case !errors.Is(err, runner.ErrNoLease):
			runner.DismissGuard(conn)
			c.OnEvent(runner.EventReleased, path)
		}
		return err
	})

	return Result{out, wasHeld}, err
}

// Hold acquires the resource and calls keep, which is responsible for releasing it.
func (r *Request) Hold(ctx context.Context, c Client, keep func(*recipes.Held) error) (Result, error) {
	wasHeld, err := r.whileHeld(ctx, c, func() {}, func(_ *ops.Conn, held *recipes.Held) error {
		if err := held.Settle(ctx); err != nil {
			return err
		}
		return keep(held)
	})
	return Result{WasHeld: wasHeld}, err
}

// maxTrySessions is the number of sessions that a non-blocking request may lose before it fails.
const maxTrySessions = 3

// whileHeld acquires the resource and calls work. If the session is lost before the work has started,
// whileHeld rejoins the wait queue with a new session. It calls onWait before each attempt.
func (r *Request) whileHeld(ctx context.Context, c Client, onWait func(), work func(*ops.Conn, *recipes.Held) error) (wasHeld bool, err error) {
	opts := r.LockOptions
	opts.Wait = 0
	opts.KeepParents = true
	opts.OnMessage = c.Notice
	opts.OnWarning = c.Warn
	asked := ops.MonotonicNow() // includes sleep, and ignores steps of the wall clock
	c.OnEvent(runner.EventWaiting, r.Paths[0])
	timeout := errtext.New(recipes.ErrWaitTimeout, "%s did not become free in time", r.Resource.Name)

	r.shownHolder = ""
	sessions := 0
	err = c.Sessions.RunFor(ctx, r.Wait, timeout, func(waitCtx context.Context, conn *ops.Conn) error {
		sessions++
		if r.Try && sessions > maxTrySessions {
			return errtext.New(session.ErrWriteKeepsDisconnecting, "the session was lost %d times while requesting %s", maxTrySessions, r.Resource.Name)
		}
		if why := session.TimeoutWarning(c.AskedTimeout, conn.SessionTimeout()); why != "" && sessions == 1 {
			c.Notice(why)
		}

		onWait()
		opts.Terms.Asked = time.Now().Add(asked - ops.MonotonicNow())
		hide := r.showPosition(c, conn)
		held, err := r.Resource.acquire(waitCtx, conn, r.Paths, opts)
		hide()
		if err != nil && waitCtx.Err() != nil && !errors.Is(err, ops.ErrNoAuth) {
			return context.Cause(waitCtx)
		}
		if err != nil {
			return err
		}

		err = work(conn, held)
		wasHeld = !errors.Is(err, runner.ErrNoLease)
		if !wasHeld {
			if waitCtx.Err() != nil {
				return context.Cause(waitCtx)
			}
			return fmt.Errorf("%w: %w", ops.ErrSessionExpired, err)
		}
		return err
	})

	// The status line has been erased. Reading the holder again could delay the exit, for example during an outage.
	if errors.Is(err, timeout) && r.shownHolder != "" {
		err = fmt.Errorf("%w (last held by %s)", err, r.shownHolder)
	}
	return wasHeld, err
}

// IsConflict reports whether a request has failed with err because other clients held the resource.
func (r Result) IsConflict(err error) bool {
	return !r.WasHeld && (errors.Is(err, recipes.ErrBusy) || errors.Is(err, recipes.ErrWaitTimeout))
}
