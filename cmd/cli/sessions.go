package cli

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/ops"
)

// Sessions returns the loop for a command that has sessions of its own, and outlasts their loss. The
// caller closes it.
func Sessions(a *App) *session.Loop[*ops.Conn] {
	var c *ops.Config
	return &session.Loop[*ops.Conn]{
		Dial: func(ctx context.Context, waiting func(error)) (*ops.Conn, error) {
			if c == nil {
				first, err := a.DialConfig(ctx, ops.DefaultSessionTimeout)
				if err != nil {
					return nil, err
				}
				c = &first
			}
			c.NoServer = waiting
			if c.StartTimeout > shortWait {
				c.Starting = waiting
			}
			conn, err := ops.Dial(ctx, *c)
			if err == nil {
				c.StartTimeout = noTimeout // the settings are right, so the servers will come back
				WatchSession(a, conn)
			}
			return conn, err
		},
		OnChange: func(c session.Change) { reportSession(a, c) },
	}
}

// WatchSession lets the line end without a server although it has a session of its own, see [child.Departure].
func WatchSession(a *App, conn *ops.Conn) {
	if a.Line.cmd != nil {
		a.Line.departure.Watch(a.Line.cmd.Context(), conn)
	}
}

// WorkerSignals handles the signals of a worker, see [child.Signals.TwoSteps].
func WorkerSignals(a *App) (ctx, begin context.Context, stop func()) {
	ctx, begin, stop = Signals(a).TwoSteps(a.Line.cmd.Context(), a.Notice)
	context.AfterFunc(begin, a.Line.departure.Begin)
	return ctx, begin, stop
}

// reportSession tells the user and systemd that a command has lost its session, or has no server.
func reportSession(a *App, c session.Change) {
	if c.State == session.Connected {
		sdnotify.Connected()
		return
	}
	a.Notice(c.String())
	if SpeaksForUnit(a) {
		sdnotify.Waiting(c.String())
	}
}

// SpeaksForUnit reports whether the line reports its state to systemd. A service does that from a start script,
// too. A 'lock run' there is only a step, and the unit is not ready because of it.
func SpeaksForUnit(a *App) bool { return a.Line.service || sdnotify.IsMainProcess() }

// NameChosenEnsemble says in a script which ensemble a recipe works on, if only 'context use' has chosen it.
func NameChosenEnsemble(a *App) {
	// Not advice: it names the command that has made the choice.
	if a.Line.chosenBefore && !a.Answerable {
		a.Notice("this works on " + a.Line.Target.Label() + ", which 'context use' has chosen; --context names it in scripts")
	}
}

// WithSession runs f on a session of its own, and again on a new one each time f fails because the
// session expired. Once a server was reached, it waits for the servers to come back.
func (a *App) WithSession(ctx context.Context, f func(conn *ops.Conn) error) error {
	return a.WithSessionFor(ctx, 0, nil, func(_ context.Context, conn *ops.Conn) error { return f(conn) })
}

// WithSessionFor is WithSession with a time to wait, which ends the context of f with the reason
// timeout. The time covers the connection, but a server that is up has --connect-timeout to open the
// session, however short the wait. A wait of 0 has no end.
func (a *App) WithSessionFor(ctx context.Context, wait time.Duration, timeout error, f func(waiting context.Context, conn *ops.Conn) error) error {
	if _, err := a.Target(ctx); err != nil {
		return err
	}
	NameChosenEnsemble(a)
	sessions := Sessions(a)
	defer sessions.Close()
	if _, err := sessions.Conn(ctx); err != nil {
		return err
	}
	waiting, cancel := ops.Within(ctx, a.WaitLeft(wait), timeout)
	defer cancel()
	return sessions.Run(waiting, func(conn *ops.Conn) error { return f(waiting, conn) })
}

// DialAfter opens the next session of a line that has finished all work on its last one, and ends that one.
func (a *App) DialAfter(ctx context.Context, c ops.Config) (*ops.Conn, error) {
	conn, err := ops.Dial(ctx, c)
	if err != nil {
		return nil, err
	}
	if last := a.Line.lastSession; last != nil {
		_ = conn.EndPrevious(ctx, last) // otherwise it expires
	}
	a.Line.lastSession = conn
	return conn, nil
}
