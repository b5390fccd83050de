package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Conn returns the session that [App.Do] uses, for work that manages its own timeout. The session is opened
// on first use, so help, completion and documentation generators work without a server. Commands in a shell
// share one session per ensemble, which is replaced if it is lost.
func (a *App) Conn(ctx context.Context) (*ops.Conn, error) {
	t, err := a.Target(ctx)
	if err != nil {
		return nil, err
	}

	key := t.Key()
	if chosen, err := a.ChosenEnsemble(); err == nil {
		a.Shell.recordSessionKey(chosen, key)
	}
	a.Shell.trace.redirect(a.Err, a.trace)

	// Reuse the open session, unless it was lost.
	if conn := a.Shell.conn(key); conn != nil {
		if !isSessionLost(conn) {
			return conn, nil
		}

		a.Shell.storeConn(key, nil)
		_ = conn.Close() // the session is already lost, so an error does not matter
		if !a.Shell.InShell {
			a.Notice(session.Change{State: session.Lost, Why: conn.Err()}.String())
		} else if a.Shell.Opened == nil {
			a.Notice("the session was lost, and its ephemeral znodes with it; this line starts a new one")
		}
	}

	conn, err := a.dial(ctx, 0, func(c *ops.Config) {
		if a.Shell.InShell {
			c.Trace = &a.Shell.trace
		} else if c.Kerberos != nil { // sessions with the same pointer share their tickets
			first, _ := a.Shell.kerberos.LoadOrStore(key, c.Kerberos)
			if first, _ := first.(*ops.Kerberos); reflect.DeepEqual(first, c.Kerberos) {
				c.Kerberos = first
			}
		}
	})

	// In a shell, each key press cancels the dial of a completion. That failure says nothing about the servers, so it
	// is not recorded.
	if err == nil || !errors.Is(ctx.Err(), context.Canceled) {
		a.Shell.recordDial(key, err)
	}
	if err == nil && a.Shell.Opened != nil {
		a.Shell.Opened(a, conn)
	}

	if err != nil {
		return nil, err
	}
	return a.Shell.storeConn(key, conn), nil
}

func (s *ShellState) conn(key string) *ops.Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conns[key]
}

// storeConn caches conn under key and returns it. If another goroutine stored a connection first, storeConn
// closes conn and returns the earlier one. A nil conn removes the entry.
func (s *ShellState) storeConn(key string, conn *ops.Conn) *ops.Conn {
	s.mu.Lock()
	first := s.conns[key]
	switch {
	case conn == nil:
		delete(s.conns, key)
	case first == nil:
		if s.conns == nil {
			s.conns = map[string]*ops.Conn{}
		}
		s.conns[key] = conn
	}
	s.mu.Unlock()

	if conn == nil || first == nil {
		return conn
	}
	_ = conn.Close() // the session is unused
	return first
}

func (a *App) dial(ctx context.Context, fallback time.Duration, adjust func(*ops.Config)) (*ops.Conn, error) {
	c, err := a.DialConfig(ctx, fallback)
	if err != nil {
		return nil, err
	}
	if adjust != nil {
		adjust(&c)
	}

	conn, err := ops.Dial(ctx, c)
	if err == nil && c.NoServer != nil {
		c.NoServer(nil) // end an outage that Starting or an earlier session has reported
	}
	return conn, failure.WithTimeoutCause(ctx, err)
}

// DialConfig returns the invocation's connection settings, for code that contacts the servers without the
// shared session. fallback is the session timeout to use if no flag, environment variable or context sets
// one; 0 selects the ops default.
func (a *App) DialConfig(ctx context.Context, fallback time.Duration) (ops.Config, error) {
	t, err := a.Target(ctx)
	if err != nil {
		return ops.Config{}, err
	}

	c, err := credentialsOf(a).Config(ctx, t)
	if err != nil {
		return c, err
	}

	a.warnIfTimeoutNotApplied(ctx)
	c.SessionTimeout = cmp.Or(c.SessionTimeout, fallback)

	// Decide how long to wait for servers that are starting, and whether to report the wait.
	c.StartTimeout = a.serverStartTimeout(t)
	if c.StartTimeout > maxSilentWait {
		c.Starting, c.NoServer = a.reportOutage, a.reportOutage
		if !t.WaitsForStart && a.Line.cmd != nil && spec.IsAwaited(a.Line.cmd) {
			c.NoServer = func(why error) { // like other single writes, stay silent about servers that are only slow
				if outage, ok := errors.AsType[*session.OutageError](why); !ok || time.Since(outage.Since) > t.ConnectTimeout {
					a.reportOutage(why)
				}
			}
		}
	} else if a.Line.reportsOutages && !a.Shell.InShell { // a shell's session outlives the command
		c.NoServer = a.reportOutage
	}

	if !t.WaitsForStart && (a.Line.cmd == nil || !spec.WaitOf(a.Line.cmd).Given) {
		resolving, cancel := await.WithOptionalTimeout(ctx, time.Duration(a.timeout), nil)
		dns.AwaitFirst(resolving, c.Servers)
		cancel()
	}

	if a.trace {
		c.Trace = messageWriter{a.Err}
	}

	if c.Kerberos == nil && a.Line.authFlagsScope.Count() == 0 {
		for _, flag := range slices.Sorted(maps.Keys(explicitConnectionFlags(a.Line.flags))) {
			if strings.HasPrefix(flag, "kerberos-") {
				a.ErrorNotice("--" + flag + " has no effect without --auth kerberos or --auth kerberos:@KEYTAB")
			}
		}
	}

	return c, nil
}

// maxSilentWait is the longest connection timeout for which no "waiting for a server" notice is printed. With
// a timeout this short, the final error reports the same cause soon enough.
const maxSilentWait = 10 * time.Second

// serverStartTimeout returns how long to retry servers that refuse connections, as they do while starting. An
// explicit --connect-timeout takes precedence, then -w. Otherwise a service retries forever, and a command
// that waits for other clients, or releases them, retries for the longest outage that a lock holder can survive.
// Other commands do not retry.
func (a *App) serverStartTimeout(t *Target) time.Duration {
	if t.WaitsForStart {
		return t.ConnectTimeout
	}
	if a.Line.cmd != nil {
		if wait := spec.WaitOf(a.Line.cmd); wait.Given {
			return wait.Limit
		}
	}

	if a.Line.isService {
		return target.Forever
	}

	maxOutage := leasetime.Budget{Timeout: cmp.Or(t.SessionTimeout, ops.DefaultSessionTimeout)}.MaxOutage()
	if a.Line.cmd != nil && spec.WaitsForOthers(a.Line.cmd) {
		return maxOutage
	}
	if a.Line.cmd != nil && spec.IsAwaited(a.Line.cmd) {
		return a.retryWithinTimeout(maxOutage)
	}
	return 0
}

// Do runs f on the invocation's session, limited by --timeout. Use [App.Keep] for work that must survive
// session expiry.
func (a *App) Do(cmd *cobra.Command, f func(ctx context.Context, conn *ops.Conn) error) error {
	return doWithTimeout(a, cmd, time.Duration(a.timeout), f)
}

// DoApart is like [App.Do] but opens a separate session and closes it when f returns. If adjust is not nil,
// it may modify the connection settings first.
func (a *App) DoApart(ctx context.Context, adjust func(*ops.Config), f func(ctx context.Context, conn *ops.Conn) error) error {
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()

	conn, err := a.dial(ctx, 0, adjust)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // if Close fails, the session expires
	return f(ctx, conn)
}

func doWithTimeout(a *App, cmd *cobra.Command, timeout time.Duration, f func(ctx context.Context, conn *ops.Conn) error) error {
	ctx, cancel := a.withTimeLeft(session.TrackWrites(cmd.Context()), timeout)
	defer cancel()

	conn, err := a.Conn(ctx)
	if err != nil {
		return explainInterruption(ctx, cmd, err)
	}
	return explainInterruption(ctx, cmd, addVersions(ctx, cmd, conn, f(ctx, conn)))
}

// addVersions adds the expected and the actual version to a BadVersion error. The server's reply has neither.
func addVersions(ctx context.Context, cmd *cobra.Command, conn *ops.Conn, err error) error {
	wanted := cmd.Flags().Lookup("version")
	versionGiven := wanted != nil && wanted.Changed
	bad, ok := errors.AsType[*ops.Error](err)
	if !ok || !errors.Is(err, ops.ErrBadVersion) || !versionGiven {
		return err
	}

	stat, found, failed := conn.Exists(ctx, bad.Path)
	if failed != nil || !found {
		return err
	}
	return &ops.Error{Op: bad.Op, Path: bad.Path, Err: fmt.Errorf("%w: the znode has version %d, not %s", bad.Err, stat.Version, wanted.Value)}
}

func isSessionLost(conn *ops.Conn) bool { return await.IsClosed(conn.Lost()) }
