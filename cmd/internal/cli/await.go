package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// WaitFlag is the value of the -w/--wait flag.
type WaitFlag struct{ Time Duration }

// Flag registers -w/--wait on cmd.
func (w *WaitFlag) Flag(cmd *cobra.Command) {
	spec.WaitVar(cmd, (*time.Duration)(&w.Time))
}

// withExitCleanup returns cmd's context, configured to limit the time that recipes spend deleting their
// ephemeral znodes after the -w limit expires or a signal arrives. The limit lets the process exit promptly.
// It does not apply in a shell, where the process keeps running.
func (s *Sessions) withExitCleanup(cmd *cobra.Command) context.Context {
	ctx := cmd.Context()
	if !session.IsOneShot(s.Disposable(ctx)) { // the process outlives the command
		return cleanup.WithExit(ctx, nil)
	}
	exit := &cleanup.Exit{
		Interrupted: ctx.Done(),
		OnAbandon: func(path string, sessionTimeout time.Duration) {
			s.io.ErrorNotice(fmt.Sprintf("no server answers, so this process's znode under %s may remain until its session expires (session timeout %v)", path, sessionTimeout))
		},
	}
	if wait := spec.WaitOf(cmd); wait.Given {
		exit.Deadline = s.line.startedAt.Add(wait.Limit)
	}
	return cleanup.WithExit(ctx, exit)
}

// minWait is the minimum time that [Invocation.WaitLeft] leaves after a slow connection, unless the user asked for
// less.
const minWait = time.Second

// WaitLeft returns wait minus the time since the command started, but leaves enough for one attempt after a
// slow connection. It returns 0 if wait is 0.
func (in *Invocation) WaitLeft(wait time.Duration) time.Duration {
	return max(wait-time.Since(in.startedAt), min(wait, minWait))
}

// Await runs f on sessions from [Sessions.Keep] until the -w limit expires. f should wait on path until its
// context is done. If try is set (-w 0), f should instead make one attempt and return recipes.ErrBusy rather
// than wait. timeoutText is the error message for a timeout.
func (s *Sessions) Await(cmd *cobra.Command, w WaitFlag, path, timeoutText string, f func(ctx context.Context, conn *ops.Conn, try bool) error) error {
	reason := errtext.New(recipes.ErrWaitTimeout, "%s", timeoutText)
	try := w.Time == 0 && cmd.Flags().Changed("wait")

	connected := true
	sessions := s.Keep(cmd.Context(), false)
	sessions.FailAfterDataLoss = true
	err := sessions.RunFor(cmd.Context(), time.Duration(w.Time), reason, func(ctx context.Context, conn *ops.Conn) error {
		defer func() { connected = conn.Connected() }()
		return TimeoutCause(ctx, f(ctx, conn, try))
	})

	switch {
	case err == nil:
		return nil
	case errors.Is(err, recipes.ErrBusy):
		err = reason
	case errors.Is(err, reason) && !connected:
		err = errtext.New(reason, "%s; the current state is unknown, because no server can be reached", timeoutText)
	}
	return &Failure{Op: CommandName(cmd), Path: path, Err: TrimPath(err, path)}
}

// TimeoutCause replaces a non-nil err with the cause of ctx if ctx is done. It preserves
// ops.ErrOutcomeUnknown and ops.ErrNoAuth, because a timeout would imply that nothing was written or that the
// state is known.
func TimeoutCause(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil || errors.Is(err, ops.ErrOutcomeUnknown) || errors.Is(err, ops.ErrNoAuth) {
		return err
	}
	return context.Cause(ctx)
}

// StartGuard starts a watchdog process that closes the session if zooctl is killed, so that waiters proceed
// immediately instead of after the session timeout.
func (p *Processes) StartGuard(conn *ops.Conn) {
	if !p.shell.InShell { // the threads that the runner reserves are enough for only one processor
		subprocess.UseOneProcessor()
	}
	if p.options.NoGuard {
		return
	}
	if err := runner.Guard(conn); err != nil && !errors.Is(err, runner.ErrUnsupported) {
		p.io.Notice(fmt.Sprintf("no watchdog: if zooctl is killed, its ephemeral znodes remain until the session expires: %v", err))
	}
}
