package work

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
)

// waitThroughOutages calls f and retries it after each connection outage or lost session. f must hold no
// resource while it waits. If limit elapses during an outage, the error passed as timeout is returned. A zero
// limit means no limit.
func waitThroughOutages(ctx context.Context, sessions *target.Sessions, limit time.Duration, timeout error, f func(*ops.Conn) error) error {
	sessions.WaitsForKerberosTicket = false // these waits outlast outages as services do, but they are steps of batch jobs

	waitCtx, cancel := await.WithOptionalTimeout(ctx, sessions.WaitLeft(limit), timeout)
	defer cancel()

	err := sessions.Repeat(waitCtx, func(conn *ops.Conn, err error) bool {
		// If the outcome is unknown, f may have claimed an item. A retry is safe only if the session, and with it the
		// ephemeral claim, is gone.
		if errors.Is(err, ops.ErrOutcomeUnknown) {
			return conn.Err() != nil
		}
		return lacksServerOrSession(err)
	}, f)
	if lacksServerOrSession(err) {
		return cli.TimeoutCause(waitCtx, err)
	}
	return err
}

// lacksServerOrSession reports whether err can be resolved by waiting for a server or opening a new session.
func lacksServerOrSession(err error) bool {
	return ops.Transient(err) || errors.Is(err, ops.ErrSessionExpired) || errors.Is(err, ops.ErrNoServer)
}

// outageLimit returns how long a streaming producer waits for a server: the default session timeout, or
// --connect-timeout if that is longer. Without a limit, producers that cron starts would pile up during an outage.
func outageLimit(ctx context.Context, a *cli.App) (time.Duration, error) {
	// DialConfig has the timeout too, but it rereads the secrets, and a pipe can be read only once.
	t, err := a.Sessions.Target(ctx)
	if err != nil {
		return 0, err
	}
	return max(leasetime.DefaultTimeout, t.ConnectTimeout), nil
}

// writeThroughOutages calls f and retries it if an outage or expired session prevented the write. It stops
// retrying when limit has elapsed.
func writeThroughOutages(ctx context.Context, sessions *target.Sessions, limit time.Duration, f func(*ops.Conn) error) error {
	waitCtx, cancel := await.WithOptionalTimeout(ctx, limit, ops.ErrNoServer)
	defer cancel()
	return sessions.Repeat(waitCtx, func(_ *ops.Conn, err error) bool { return wroteNothing(err) }, f)
}

// describeUnconfirmed rewrites an "outcome unknown" error to identify the affected stdin items. done is the
// number of confirmed items, and pending the number in doubt.
func describeUnconfirmed(err error, done, pending int) error {
	if !errors.Is(err, ops.ErrOutcomeUnknown) {
		return err
	}
	items := fmt.Sprintf("items %d to %d", done+1, done+pending)
	if pending == 1 {
		items = fmt.Sprintf("item %d", done+1)
	}
	return errtext.New(ops.ErrOutcomeUnknown, "no server confirmed the write of %s from stdin, so its outcome is unknown; later items were not added", items)
}

// wroteNothing reports whether a write failed for lack of a connection or session and was certainly not
// applied.
func wroteNothing(err error) bool {
	return !errors.Is(err, ops.ErrOutcomeUnknown) && (errors.Is(err, ops.ErrConnLost) || errors.Is(err, ops.ErrSessionExpired))
}
