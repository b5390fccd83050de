package cli

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// timeoutUse records what an invocation did with its --timeout flag. It exists only if the flag is on the
// invocation's own command line, since an inherited timeout is meant for the commands that support it.
type timeoutUse struct {
	applied, warned atomic.Bool
	inShell         bool // the command runs inside zooctl's shell
}

// timeoutKey marks a context that --timeout limits.
type timeoutKey struct{}

// WithTimeout returns ctx, limited by --timeout.
func (s *Sessions) WithTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return s.withTimeLeft(ctx, time.Duration(s.settings.timeout))
}

// withTimeLeft is like WithTimeout for a command that has already spent part of its timeout.
func (s *Sessions) withTimeLeft(ctx context.Context, left time.Duration) (context.Context, context.CancelFunc) {
	if use := s.timeoutUse; use != nil {
		use.applied.Store(true)
	}
	return await.WithOptionalTimeout(context.WithValue(ctx, timeoutKey{}, true), left, failure.ErrTimedOut)
}

// warnIfTimeoutNotApplied prints a notice if the command is about to contact servers with a context that --timeout
// does not limit.
func (s *Sessions) warnIfTimeoutNotApplied(ctx context.Context) {
	if s.timeoutUse == nil || ctx.Value(timeoutKey{}) != nil {
		return
	}

	// A user who gave a worker both flags has not mistaken --timeout for --limit.
	if cmd := s.line.cmd; !isWorker(cmd) || !cmd.Flags().Changed("limit") {
		s.warnOfIgnoredTimeout()
	}
}

// warnIfTimeoutExceeded prints a notice if the command never applied --timeout and took longer than that.
func (s *Sessions) warnIfTimeoutExceeded() {
	if use := s.timeoutUse; use != nil && !use.applied.Load() && time.Since(s.line.startedAt) > time.Duration(s.settings.timeout) {
		s.warnOfIgnoredTimeout()
	}
}

// warnOfIgnoredTimeout prints the notice at most once, with the flag that the user probably meant.
func (s *Sessions) warnOfIgnoredTimeout() {
	cmd := s.line.cmd
	use := s.timeoutUse
	limit := time.Duration(s.settings.timeout)
	isShell := s.shell.InShell && !use.inShell // a shell applies the timeout to each of its lines
	if isShell || use.warned.Swap(true) {
		return
	}

	switch flags := cmd.Flags(); {
	case flags.Changed("sweep"): // a sweep applies --timeout to each of its runs
	// In flock(1), --timeout limits the wait.
	case spec.HasWaitFlag(cmd) && !spec.WaitOf(cmd).Given && !flags.Changed("try"):
		s.io.ErrorNotice(fmt.Sprintf("--timeout does not limit a wait; to give up after %v, use -w %[1]v", limit))
	case isWorker(cmd) && !flags.Changed("limit"): // in GNU parallel, --timeout limits each job
		s.io.ErrorNotice(fmt.Sprintf("--timeout does not limit the command; to end it after %v, use --limit %[1]v", limit))
	case spec.Has(cmd, spec.Watches) && flags.Lookup("for") != nil:
		s.io.ErrorNotice(CommandName(cmd) + ": --timeout does not end a watch; --for TIME does")
	default:
		s.io.ErrorNotice(CommandName(cmd) + ": --timeout does not limit how long this command runs")
	}
}

// isWorker reports whether cmd is a queue or pool worker, which it recognizes by the --until-empty flag.
func isWorker(cmd *cobra.Command) bool { return cmd.Flags().Lookup("until-empty") != nil }

// explainInterruption returns the error to report for work that failed with err, possibly because of
// --timeout or a signal. If a write got no reply, it reports an unknown outcome rather than a timeout,
// because a script that retries after a timeout could apply the write twice.
func explainInterruption(ctx context.Context, cmd *cobra.Command, err error) error {
	if err == nil || ctx.Err() == nil || errors.Is(err, ops.ErrOutcomeUnknown) {
		return err
	}

	cause := context.Cause(ctx)
	if session.WriteTrackerOf(ctx).OutcomeUnknown() {
		cause = errtext.New(ops.ErrOutcomeUnknown, "%v; a write got no reply, so it may have been applied", cause)
	} else if !errors.Is(cause, failure.ErrTimedOut) {
		return err
	}

	if bad, ok := errors.AsType[*ops.Error](err); ok {
		return &Failure{Op: displayOp(cmd, bad), Path: bad.Path, Err: cause}
	}
	return &Failure{Op: CommandName(cmd), Err: cause}
}

// retryWithinTimeout shortens limit, the time for which a command retries unavailable servers, so that the retries
// end before --timeout. The command then reports the unavailable servers rather than a timeout.
func (s *Sessions) retryWithinTimeout(limit time.Duration) time.Duration {
	const margin = 2 * time.Second // for loading credentials and resolving host names
	switch left := time.Duration(s.settings.timeout) - margin; {
	case s.settings.timeout == 0:
		return limit
	case left < ops.DefaultConnectTimeout: // Dial cannot retry for less than that
		return 0
	default:
		return min(limit, left)
	}
}
