package target

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Forever is the time that services wait for servers.
const Forever = time.Duration(math.MaxInt64)

// Sessions opens the sessions of work that outlasts them. The loop continues the work with a new one, and its
// user closes it. A library that has a loop of its own gets Open or OpenForWatch, and closes what they return.
type Sessions struct {
	session.Loop[*ops.Conn]

	Config         func(context.Context) (ops.Config, error) // called for the first session
	AllowDeparture func(*ops.Conn)                           // lets a line that is told to end close the session if it has no server
	WaitLeft       func(time.Duration) time.Duration         // what remains of a wait after connecting

	config    atomic.Pointer[ops.Config]
	hasDialed atomic.Bool
	wasOpen   bool // the loop has had a session
}

// RunFor is Run and Close, with a time to wait, which ends the context of f with the reason timeout. The time
// covers the connection, but a server that is up has --connect-timeout to open the session, however short the
// wait. A wait of 0 has no end.
func (s *Sessions) RunFor(ctx context.Context, wait time.Duration, timeout error, f func(waiting context.Context, conn *ops.Conn) error) error {
	defer s.Close()
	if _, err := s.Conn(ctx); err != nil {
		return err
	}
	waiting, cancel := await.Within(ctx, s.WaitLeft(wait), timeout)
	defer cancel()
	return s.Run(waiting, func(conn *ops.Conn) error { return f(waiting, conn) })
}

// Repeat calls f, and again after each error that mayRepeat accepts: on the same session while that lasts.
func (s *Sessions) Repeat(ctx context.Context, mayRepeat func(*ops.Conn, error) bool, f func(*ops.Conn) error) error {
	s.IsLost = func(conn *ops.Conn, err error) bool { return mayRepeat(conn, err) && conn.Err() != nil }
	return s.Run(ctx, func(conn *ops.Conn) error {
		return ops.Retry(ctx, func(err error) bool { return mayRepeat(conn, err) && conn.Err() == nil }, func() error { return f(conn) })
	})
}

// Open opens a session. Several goroutines may call it.
func (s *Sessions) Open(ctx context.Context) (*ops.Conn, error) {
	return s.OpenWith(ctx, func(*ops.Config) {})
}

// OpenForLoop is the Dial of the loop. Once a server was reached the settings are right, so it waits for the
// servers to come back.
func (s *Sessions) OpenForLoop(ctx context.Context, waiting func(error)) (*ops.Conn, error) {
	conn, err := s.OpenWith(ctx, func(c *ops.Config) {
		if c.NoServer = waiting; s.wasOpen {
			c.StartTimeout, c.Starting = Forever, waiting
		} else if c.Starting != nil {
			c.Starting = waiting
		}
	})
	if err == nil {
		s.wasOpen = true
		s.AllowDeparture(conn)
	}
	return conn, err
}

// OpenForWatch is the Dial of package watch. It waits for starting servers only the first time: a watcher
// repeats and reports what fails later.
func (s *Sessions) OpenForWatch(ctx context.Context, seen int64) (*ops.Conn, error) {
	return s.OpenWith(ctx, func(c *ops.Config) {
		if c.Seen = seen; s.hasDialed.Load() {
			c.StartTimeout, c.Starting = 0, nil
		}
		if report := c.NoServer; report != nil {
			c.NoServer = func(why error) {
				if !s.hasDialed.Load() {
					report(why)
				}
			}
		}
	})
}

// OpenWith is Open with the settings as adjust leaves them.
func (s *Sessions) OpenWith(ctx context.Context, adjust func(*ops.Config)) (*ops.Conn, error) {
	if s.config.Load() == nil {
		c, err := s.Config(ctx)
		if err != nil {
			return nil, err
		}
		s.config.Store(&c)
	}
	c := *s.config.Load()
	adjust(&c)
	defer s.hasDialed.Store(true)
	return ops.Dial(ctx, c)
}
