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

// Forever is an effectively infinite timeout, which long-running commands use to wait for servers.
const Forever = time.Duration(math.MaxInt64)

// Sessions opens sessions for work that must survive session loss. The embedded Loop continues the work on a
// new session, and the caller must close it. A library with its own reconnect loop is given Open or
// OpenForWatch instead, and closes the connections itself.
type Sessions struct {
	session.Loop[*ops.Conn]

	Config         func(context.Context) (ops.Config, error) // loads the session configuration; the first successful result is cached
	AllowDeparture func(*ops.Conn)                           // lets an interrupted command close the session while it is disconnected
	WaitLeft       func(time.Duration) time.Duration         // subtracts the time spent connecting from a wait limit

	config     atomic.Pointer[ops.Config]
	hasDialed  atomic.Bool
	hadSession bool // OpenForLoop has succeeded at least once
}

// RunFor calls Run and then Close. After wait, f's context is cancelled with timeout as its cause. A wait of
// 0 means no limit. Connecting counts towards wait, but a running server always gets the full
// --connect-timeout to open the session.
func (s *Sessions) RunFor(ctx context.Context, wait time.Duration, timeout error, f func(waiting context.Context, conn *ops.Conn) error) error {
	defer s.Close()
	if _, err := s.Conn(ctx); err != nil {
		return err
	}
	waiting, cancel := await.WithOptionalTimeout(ctx, s.WaitLeft(wait), timeout)
	defer cancel()
	return s.Run(waiting, func(conn *ops.Conn) error { return f(waiting, conn) })
}

// Repeat calls f and retries after each error that mayRepeat accepts. It opens a new session only if the
// current one is lost.
func (s *Sessions) Repeat(ctx context.Context, mayRepeat func(*ops.Conn, error) bool, f func(*ops.Conn) error) error {
	s.IsLost = func(conn *ops.Conn, err error) bool { return mayRepeat(conn, err) && conn.Err() != nil }
	return s.Run(ctx, func(conn *ops.Conn) error {
		return ops.Retry(ctx, func(err error) bool { return mayRepeat(conn, err) && conn.Err() == nil }, func() error { return f(conn) })
	})
}

// Open opens a session. It is safe for concurrent use.
func (s *Sessions) Open(ctx context.Context) (*ops.Conn, error) {
	return s.OpenWith(ctx, func(*ops.Config) {})
}

// OpenForLoop is the dial function of the embedded Loop. A first successful session proves that the settings
// are right, so later calls wait indefinitely for the servers to come back.
func (s *Sessions) OpenForLoop(ctx context.Context, waiting func(error)) (*ops.Conn, error) {
	conn, err := s.OpenWith(ctx, func(c *ops.Config) {
		if c.NoServer = waiting; s.hadSession {
			c.StartTimeout, c.Starting = Forever, waiting
		} else if c.Starting != nil {
			c.Starting = waiting
		}
	})
	if err == nil {
		s.hadSession = true
		s.AllowDeparture(conn)
	}
	return conn, err
}

// OpenForWatch is the dial function for package watch. Only the first call waits for servers to start,
// because the watcher retries and reports later failures itself.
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

// OpenWith is like Open, but lets adjust modify the configuration for this session.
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
