package target

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/auth/kerberos"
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

	// Config loads the session configuration. The first successful result is cached.
	Config func(context.Context) (ops.Config, error)

	// AllowDeparture lets an interrupted command close the session while it is disconnected.
	AllowDeparture func(*ops.Conn)

	// WaitLeft subtracts the time spent connecting from a wait limit.
	WaitLeft func(time.Duration) time.Duration

	// OnOutage reports the outages of sessions that the Loop does not own. It is called like ops.Config.NoServer.
	OnOutage func(why error)
	// FailAfterDataLoss makes opening a session fail with session.ErrDataLost if the servers have lost data
	// since the previous session. Work that waits for a znode to disappear would otherwise succeed wrongly.
	FailAfterDataLoss bool
	// WaitsForKerberosTicket treats a failed Kerberos login as an outage once a session has been opened. It is for
	// services. Nobody renews the ticket of a batch job, so such jobs would pile up.
	WaitsForKerberosTicket bool

	config atomic.Pointer[ops.Config]
	latest atomic.Pointer[ops.Conn] // nil until a session was opened or borrowed
}

// Borrow makes conn the current session, which Close leaves open.
func (s *Sessions) Borrow(conn *ops.Conn) {
	s.Loop.Borrow(conn)
	s.latest.Store(conn)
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
	defer func(usual func(*ops.Conn, error) bool) { s.IsLost = usual }(s.IsLost)
	s.IsLost = func(conn *ops.Conn, err error) bool { return mayRepeat(conn, err) && conn.Err() != nil }
	return s.Run(ctx, func(conn *ops.Conn) error {
		return ops.Retry(ctx, func(err error) bool { return mayRepeat(conn, err) && conn.Err() == nil }, func() error { return f(conn) })
	})
}

// Open opens a session. It is safe for concurrent use.
func (s *Sessions) Open(ctx context.Context) (*ops.Conn, error) {
	return s.OpenWith(ctx, func(*ops.Config) {})
}

// HasConnected reports whether a session has ever been opened.
func (s *Sessions) HasConnected() bool { return s.latest.Load() != nil }

// Latest returns the session that was opened last, or nil.
func (s *Sessions) Latest() *ops.Conn { return s.latest.Load() }

// HasLogin reports whether the sessions that have been opened present a password, a Kerberos ticket or a client
// certificate.
func (s *Sessions) HasLogin() bool {
	c := s.config.Load()
	if c == nil {
		return false
	}

	hasCertificate := c.TLS != nil && (c.TLS.Certificate != nil || c.TLS.CertificateFrom != nil)
	return len(c.Auth) > 0 || c.Kerberos != nil || hasCertificate
}

// OpenForLoop is the dial function of the embedded Loop.
func (s *Sessions) OpenForLoop(ctx context.Context, waiting func(error)) (*ops.Conn, error) {
	conn, err := s.openWaiting(ctx, waiting)
	if err == nil {
		s.AllowDeparture(conn)
	}
	return conn, err
}

// openWaiting opens a session that reports its outages to waiting. A first successful session proves that
// the settings are right, so later calls wait indefinitely for the servers to come back.
func (s *Sessions) openWaiting(ctx context.Context, waiting func(error)) (*ops.Conn, error) {
	conn, err := s.OpenWith(ctx, func(c *ops.Config) {
		c.NoServer = waiting
		if s.latest.Load() != nil {
			c.StartTimeout, c.Starting = Forever, waiting
		} else if c.Starting != nil {
			c.Starting = waiting
		}
	})
	if err == nil {
		waiting(nil)
	}
	return conn, err
}

// OpenForWatch is the dial function for package watch. A dial that requires a zxid does not wait out an
// outage, because servers that have lost data would refuse it forever.
func (s *Sessions) OpenForWatch(ctx context.Context, seen int64) (*ops.Conn, error) {
	if seen == 0 {
		return s.openWaiting(ctx, s.OnOutage)
	}
	conn, err := s.OpenWith(ctx, func(c *ops.Config) {
		c.Seen = seen
		c.StartTimeout = 0
		c.Starting = nil
		c.NoServer = s.OnOutage
	})
	if err == nil {
		s.OnOutage(nil)
	}
	return conn, err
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
	conn, err := ops.Dial(ctx, c)
	if s.WaitsForKerberosTicket && s.HasConnected() && lacksKerberosTicket(err) {
		return nil, fmt.Errorf("%w: %w", ops.ErrNoServer, err) // the Loop dials again
	}
	if err != nil {
		return nil, err
	}

	if previous := s.latest.Load(); previous != nil && s.FailAfterDataLoss {
		if err := checkNoDataLoss(ctx, previous, conn); err != nil {
			_ = conn.Close() // the session owns nothing
			return nil, err
		}
	}

	s.latest.Store(conn)
	return conn, nil
}

// lacksKerberosTicket reports whether err is a Kerberos failure that lasts until someone renews the credentials.
func lacksKerberosTicket(err error) bool {
	_, isKerberos := errors.AsType[*kerberos.Error](err)
	return isKerberos && errors.Is(err, ops.ErrNoAuth)
}

func checkNoDataLoss(ctx context.Context, previous, next *ops.Conn) error {
	switch lost, err := next.RolledBack(ctx, "", previous.Seen()); {
	case ops.Transient(err), errors.Is(err, ops.ErrSessionExpired), errors.Is(err, ops.ErrNoServer):
		return fmt.Errorf("%w: %w", ops.ErrNoServer, err) // the Loop dials again
	case errors.Is(previous.Err(), ops.ErrDataLost), lost:
		return ops.ErrDataLost
	}
	return nil
}
