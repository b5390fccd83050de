package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// WaitFlag is the flag -w.
type WaitFlag struct{ Time Duration }

func (w *WaitFlag) Flag(cmd *cobra.Command) {
	cmd.Flags().VarP(&w.Time, "wait", "w", "wait no longer than `TIME`, then exit with 75")
}

// minWait is the minimum time that remains of a long wait after connecting.
const minWait = time.Second

// WaitLeft returns the rest of a wait after connecting; 0 stays 0. After a slow connection, time for one
// attempt remains.
func (a *App) WaitLeft(wait time.Duration) time.Duration {
	return max(wait-time.Since(a.Line.began), min(wait, minWait))
}

// Await runs f on a session of its own, and again on a new one if the session is lost. f waits at
// path until its context ends, or tries once and fails with recipes.ErrBusy. late is the message
// of a timeout.
func (a *App) Await(cmd *cobra.Command, w WaitFlag, path, late string, f func(ctx context.Context, conn *ops.Conn, try bool) error) error {
	reason := errtext.New(recipes.ErrWaited, "%s", late)
	try := w.Time == 0 && cmd.Flags().Changed("wait")
	err := a.WithSessionFor(cmd.Context(), time.Duration(w.Time), reason, func(ctx context.Context, conn *ops.Conn) error {
		return TimeoutCause(ctx, f(ctx, conn, try))
	})
	switch {
	case err == nil:
		return nil
	case errors.Is(err, recipes.ErrBusy):
		err = reason
	}
	return &Failure{Op: CommandName(cmd), Path: path, Err: TrimPath(err, path)}
}

// TimeoutCause returns the timeout as the error if err is one and ctx has ended.
func TimeoutCause(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil {
		return err
	}
	return context.Cause(ctx)
}

// WithSession runs f on a session of its own, and again on a new one each time f fails because the
// session expired. Once a server was reached, it waits for the servers to come back.
func (a *App) WithSession(ctx context.Context, f func(conn *ops.Conn) error) error {
	return a.WithSessionFor(ctx, 0, nil, func(_ context.Context, conn *ops.Conn) error { return f(conn) })
}

// WithSessionFor is WithSession with a time to wait, which ends the context of f with the reason
// late. The time covers the connection, but a server that is up has --connect-timeout to open the
// session, however short the wait. A wait of 0 has no end.
func (a *App) WithSessionFor(ctx context.Context, wait time.Duration, late error, f func(waiting context.Context, conn *ops.Conn) error) error {
	c, err := a.DialConfig(ctx, ops.DefaultSessionTimeout)
	if err != nil {
		return err
	}
	if a.Line.chosenBefore && !a.Answerable {
		a.Notice("this works on " + a.Line.Target.name + ", which 'context use' has chosen; --context names it in scripts")
	}
	conn, err := a.DialAfter(ctx, c)
	if err != nil {
		return err
	}
	waiting, cancel := ops.Within(ctx, a.WaitLeft(wait), late)
	defer cancel()
	c.StartTimeout = noTimeout
	for {
		err = f(waiting, conn)
		_ = conn.Close() // f has ended
		if !errors.Is(err, ops.ErrSessionExpired) || waiting.Err() != nil {
			return err
		}
		a.Notice("the session was lost; continuing with a new one")
		if conn, err = a.DialAfter(waiting, c); err != nil {
			return TimeoutCause(waiting, err)
		}
	}
}

// DialAfter opens the next session of a line that has finished all work on its last one. It also ends that
// one: if it was given up during an outage, it would keep its locks for a whole timeout afterwards.
func (a *App) DialAfter(ctx context.Context, c ops.Config) (*ops.Conn, error) {
	conn, err := ops.Dial(ctx, c)
	if err != nil {
		return nil, err
	}
	if last := a.Line.lastSession; last != nil {
		ctx, cancel := context.WithTimeout(ctx, ops.DefaultConnectTimeout)
		defer cancel()
		last.Servers = []string{conn.Server()}
		_ = last.End(ctx) // otherwise it expires
	}
	a.Line.lastSession = new(conn.Ticket())
	return conn, nil
}

// StartGuard starts a guard process that closes the session if zooctl is killed, so that waiters go
// on at once and not after the session timeout.
func (a *App) StartGuard(conn *ops.Conn) {
	if a.Line.Running.unguarded {
		return
	}
	if err := runner.Guard(conn); err != nil && !errors.Is(err, runner.ErrUnsupported) {
		a.Notice(fmt.Sprintf("no guard process: if zooctl is killed, its place is kept until the session expires: %v", err))
	}
}
