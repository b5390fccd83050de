package work

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops"
)

// waitingSession is the session of a command that holds nothing while it waits. It starts as the
// session of the line, and is replaced when that is lost.
type waitingSession struct {
	app  *cli.App
	conn *ops.Conn
	own  bool // conn is a replacement
}

// outlast calls f, and again after each outage or lost session. If limit passes meanwhile, it fails
// with late. A limit of 0 is none.
func (s *waitingSession) outlast(ctx context.Context, limit time.Duration, late error, f func() error) error {
	waiting, cancel := ops.Within(ctx, s.app.WaitLeft(limit), late)
	defer cancel()
	err := ops.Retry(waiting, s.isOutage, func() error {
		if err := s.renew(waiting); err != nil {
			return cli.TimeoutCause(waiting, err)
		}
		return f()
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

// renew opens a new session if the present one has ended.
func (s *waitingSession) renew(ctx context.Context) error {
	if s.conn.Err() == nil {
		return nil
	}
	s.app.KeepTrying()
	conn, err := s.app.Dial(ctx, 0)
	if err != nil {
		return err
	}
	s.app.Notice("the session was lost; continuing with a new one")
	s.close()
	s.conn = conn
	s.own = true
	return nil
}

func (s *waitingSession) close() {
	if s.own {
		_ = s.conn.Close() // if this fails, the session expires
	}
}
