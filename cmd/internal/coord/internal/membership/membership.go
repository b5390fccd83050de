// Package membership keeps a member in a group, across sessions, while its command runs.
package membership

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/runner"
)

// rejoinDelay is the delay before a failed attempt to rejoin is retried.
const rejoinDelay = time.Second

// Membership is a member of the group at Path. Member.OnMessage and Member.Joined must be set.
type Membership struct {
	Member    group.Member
	Path      string
	Sessions  *session.Loop[*ops.Conn]
	OnSession func(*ops.Conn) // called for each new session, before the member joins
}

// Maintain keeps the member in the group until ctx is cancelled or joining fails.
func (m Membership) Maintain(ctx context.Context) error {
	defer m.Sessions.Close()
	return m.joinOnEachSession(ctx)
}

func (m Membership) joinOnEachSession(ctx context.Context) error {
	return m.Sessions.Run(ctx, func(conn *ops.Conn) error {
		m.OnSession(conn)
		return m.Member.Stay(ctx, conn, m.Path)
	})
}

// errNotJoined cancels the command if the member fails before it has ever joined.
var errNotJoined = errors.New("this process could not join the group")

// Run runs a command, and keeps the member in the group meanwhile. The command starts when the member has
// joined, or at once if it has a health check.
func (m Membership) Run(ctx context.Context, cmd runner.Command) (runner.Outcome, error) {
	if err := cmd.Check(); err != nil {
		return runner.Outcome{}, err
	}

	memberCtx, leave := context.WithCancel(ctx)
	defer leave()
	runCtx, cancelRun := context.WithCancelCause(ctx)
	defer cancelRun(nil)

	firstSession, failed := make(chan *ops.Conn, 1), make(chan error, 1)
	// The goroutine exits when the member leaves. Run waits for its result below.
	go func() {
		err := m.maintainWhileRunning(memberCtx, func(conn *ops.Conn) {
			select {
			case firstSession <- conn:
			default: // a session was already sent, and Run needs only the first
			}
		})
		cancelRun(errNotJoined)
		failed <- err
	}()

	select {
	case err := <-failed:
		return runner.Outcome{}, err
	case conn := <-firstSession:
		out, err := runner.Run(runCtx, cmd, presence{conn: conn})
		leave()
		if joinErr := <-failed; errors.Is(err, errNotJoined) {
			return runner.Outcome{}, joinErr
		}
		return out, err
	}
}

// maintainWhileRunning is like Maintain, but calls start when the command may start. After the first
// successful join it retries all errors, because the command keeps running.
func (m Membership) maintainWhileRunning(ctx context.Context, start func(*ops.Conn)) error {
	defer m.Sessions.Close()
	onSession, onJoined := m.OnSession, m.Member.Joined
	hasJoined, lastError := false, ""

	m.OnSession = func(conn *ops.Conn) {
		onSession(conn)
		if m.Member.Health != nil {
			start(conn)
		}
	}

	m.Member.Joined = func(conn *ops.Conn) {
		if lastError != "" {
			m.Member.OnMessage(m.Member.ID + " is in the group again")
		}
		hasJoined, lastError = true, ""
		onJoined(conn)
		start(conn)
	}

	for {
		err := m.joinOnEachSession(ctx)
		if !hasJoined || ctx.Err() != nil {
			return err
		}

		if err.Error() != lastError {
			lastError = err.Error()
			m.Member.OnMessage(fmt.Sprintf("%s is not in the group, and keeps trying to join: %v", m.Member.ID, err))
		}
		await.Sleep(ctx, rejoinDelay)
	}
}

// HealthCheck returns a check for [group.Member] that runs a shell command and times out after limit. Its error
// ends with the last line of the command's stderr, because a member only logs it.
func HealthCheck(line string, env []string, noGuard bool, limit time.Duration) func(context.Context) error {
	run := func(ctx context.Context, stderr *os.File) error {
		ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%q took longer than %v", line, limit))
		defer cancel()

		cmd := runner.Command{Argv: shellquote.ShellCommand(line), Env: env, Stderr: stderr, NoGuard: noGuard, Grace: time.Second}
		out, err := runner.Run(ctx, cmd, nil)
		if err == nil && out.Code != 0 {
			err = fmt.Errorf("%q exited with %d", line, out.Code)
		}
		return err
	}

	return func(ctx context.Context) error {
		err := probe.CaptureStderr(func(stderr *os.File) error { return run(ctx, stderr) })
		if err != nil {
			return errtext.New(err, "%s", probe.Describe(err))
		}
		return nil
	}
}
