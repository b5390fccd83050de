package work

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/ops"
)

// waitingSession is the session of a command that holds nothing while it waits. It starts as the
// session of the line, and is replaced when that is lost.
type waitingSession struct {
	app      *cli.App
	conn     *ops.Conn
	sessions *session.Loop[*ops.Conn]
}

// retryAcrossSessions calls f, and again after each outage or lost session. If limit passes meanwhile, it fails
// with timeout. A limit of 0 is none.
func (s *waitingSession) retryAcrossSessions(ctx context.Context, limit time.Duration, timeout error, f func() error) error {
	if s.sessions == nil {
		s.app.KeepTrying()
		s.sessions = cli.Sessions(s.app)
		s.sessions.IsLost = func(_ *ops.Conn, err error) bool { return s.isOutage(err) && s.conn.Err() != nil }
		s.sessions.Borrow(s.conn)
	}
	waiting, cancel := ops.Within(ctx, s.app.WaitLeft(limit), timeout)
	defer cancel()
	err := s.sessions.Run(waiting, func(conn *ops.Conn) error {
		s.conn = conn
		return ops.Retry(waiting, func(err error) bool { return s.isOutage(err) && conn.Err() == nil }, f)
	})
	if s.isOutage(err) {
		return cli.TimeoutCause(waiting, err)
	}
	return err
}

// isOutage reports whether the wait can continue after err. A claim of unknown outcome is ephemeral,
// so the end of its session has undone it.
func (s *waitingSession) isOutage(err error) bool {
	if errors.Is(err, ops.ErrOutcomeUnknown) {
		return s.conn.Err() != nil
	}
	return ops.Transient(err) || errors.Is(err, ops.ErrSessionExpired) || errors.Is(err, ops.ErrNoServer)
}

func (s *waitingSession) close() {
	if s.sessions != nil {
		s.sessions.Close()
	}
}
