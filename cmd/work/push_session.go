package work

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/budget"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/ops"
)

// pushSession is the session of a command that writes what comes on stdin. It holds nothing between two
// writes, so it continues with a new session.
type pushSession struct{ *session.Loop[*ops.Conn] }

// newPushSession starts with the session of the line. The caller closes it.
func newPushSession(a *cli.App, conn *ops.Conn) pushSession {
	sessions := cli.Sessions(a)
	sessions.IsLost = func(conn *ops.Conn, err error) bool { return conn.Err() != nil && wroteNothing(err) }
	sessions.Borrow(conn)
	return pushSession{sessions}
}

// write calls f, and again if an outage or the end of the session has kept it from writing. It waits for
// servers as long as a session lasts by default.
func (s pushSession) write(ctx context.Context, f func(*ops.Conn) error) error {
	waiting, cancel := ops.Within(ctx, budget.DefaultTimeout, ops.ErrNoServer)
	defer cancel()
	return s.Run(waiting, func(conn *ops.Conn) error {
		return ops.Retry(waiting, func(err error) bool { return conn.Err() == nil && wroteNothing(err) }, func() error { return f(conn) })
	})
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
