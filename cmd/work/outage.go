package work

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
)

// waitThroughOutages calls f, which holds nothing while it waits, and again after each outage or lost session. If
// limit passes meanwhile, it fails with timeout. A limit of 0 is none.
func waitThroughOutages(ctx context.Context, sessions *target.Sessions, limit time.Duration, timeout error, f func(*ops.Conn) error) error {
	waiting, cancel := await.Within(ctx, sessions.WaitLeft(limit), timeout)
	defer cancel()
	err := sessions.Repeat(waiting, func(conn *ops.Conn, err error) bool {
		if errors.Is(err, ops.ErrOutcomeUnknown) { // a claim is ephemeral, so the end of its session undoes it
			return conn.Err() != nil
		}
		return isOutage(err)
	}, f)
	if isOutage(err) {
		return cli.TimeoutCause(waiting, err)
	}
	return err
}

func isOutage(err error) bool {
	return ops.Transient(err) || errors.Is(err, ops.ErrSessionExpired) || errors.Is(err, ops.ErrNoServer)
}

// writeThroughOutages calls f, and again if an outage or the end of the session has kept it from writing. It waits
// for servers as long as a session lasts by default.
func writeThroughOutages(ctx context.Context, sessions *target.Sessions, f func(*ops.Conn) error) error {
	waiting, cancel := await.Within(ctx, leasetime.DefaultTimeout, ops.ErrNoServer)
	defer cancel()
	return sessions.Repeat(waiting, func(_ *ops.Conn, err error) bool { return wroteNothing(err) }, f)
}

// nameUnconfirmed says which items of stdin an unknown outcome is about: those pending after the first done.
func nameUnconfirmed(err error, done, pending int) error {
	if !errors.Is(err, ops.ErrOutcomeUnknown) {
		return err
	}
	items := fmt.Sprintf("items %d to %d", done+1, done+pending)
	if pending == 1 {
		items = fmt.Sprintf("item %d", done+1)
	}
	return errtext.New(ops.ErrOutcomeUnknown, "no server has confirmed %s of stdin, which may have been added; later items were not", items)
}

// wroteNothing reports whether a write has failed for lack of a server or a session, and surely was not applied.
func wroteNothing(err error) bool {
	return !errors.Is(err, ops.ErrOutcomeUnknown) && (errors.Is(err, ops.ErrConnLost) || errors.Is(err, ops.ErrSessionExpired))
}
