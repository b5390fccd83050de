package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// WaitFlag is the flag -w.
type WaitFlag struct{ Time Duration }

func (w *WaitFlag) Flag(cmd *cobra.Command) {
	spec.WaitVar(cmd, (*time.Duration)(&w.Time))
}

// pointToWait tells a user of flock, whose --timeout limits the wait, that it has another meaning here.
func pointToWait(a *App, cmd *cobra.Command) {
	if cmd.Flags().Changed("timeout") && spec.Waits(cmd) && !spec.WaitOf(cmd).Given && !cmd.Flags().Changed("try") {
		a.Notice(fmt.Sprintf("--timeout does not limit a wait; to give up after %v, use -w %[1]v", time.Duration(a.timeout)))
	}
}

// minWait is the minimum time that remains of a long wait after connecting.
const minWait = time.Second

// WaitLeft returns the rest of a wait after connecting; 0 stays 0. After a slow connection, time for one
// attempt remains.
func (a *App) WaitLeft(wait time.Duration) time.Duration {
	return max(wait-time.Since(a.Line.began), min(wait, minWait))
}

// Await runs f on the sessions of [App.Keep] for as long as -w says. f waits at path until its context ends, or
// tries once and fails with recipes.ErrBusy. timeoutText is the message of a timeout.
func (a *App) Await(cmd *cobra.Command, w WaitFlag, path, timeoutText string, f func(ctx context.Context, conn *ops.Conn, try bool) error) error {
	reason := errtext.New(recipes.ErrWaitTimeout, "%s", timeoutText)
	try := w.Time == 0 && cmd.Flags().Changed("wait")
	connected := true
	err := a.Keep(cmd.Context(), false).RunFor(cmd.Context(), time.Duration(w.Time), reason, func(ctx context.Context, conn *ops.Conn) error {
		defer func() { connected = conn.Connected() }()
		return TimeoutCause(ctx, f(ctx, conn, try))
	})
	switch {
	case err == nil:
		return nil
	case errors.Is(err, recipes.ErrBusy):
		err = reason
	case errors.Is(err, reason) && !connected:
		err = errtext.New(reason, "%s, as far as is known: no server can be reached", timeoutText)
	}
	return &Failure{Op: CommandName(cmd), Path: path, Err: TrimPath(err, path)}
}

// TimeoutCause returns the timeout as the error if err is one and ctx has ended.
func TimeoutCause(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil || errors.Is(err, ops.ErrOutcomeUnknown) { // a timeout says that nothing was done
		return err
	}
	return context.Cause(ctx)
}

// StartGuard starts a guard process that closes the session if zooctl is killed, so that waiters go
// on at once and not after the session timeout.
func (a *App) StartGuard(conn *ops.Conn) {
	if a.Line.Running.options.NoGuard {
		return
	}
	if err := runner.Guard(conn); err != nil && !errors.Is(err, runner.ErrUnsupported) {
		a.Notice(fmt.Sprintf("no watchdog: if zooctl is killed, its place is kept until the session expires: %v", err))
	}
}
