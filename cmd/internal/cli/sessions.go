package cli

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Keep returns a source of sessions for work that must survive session expiry, such as a wait, a watch or a
// job. Use [App.Do] for a single operation. If service is set, the first connection is retried indefinitely,
// since a service may start before ZooKeeper. Once connected, a service also waits for a new Kerberos ticket.
//
// In a script, Keep prints a notice if the ensemble was selected only by 'context use'.
func (a *App) Keep(ctx context.Context, service bool) *target.Sessions {
	a.Line.isService = a.Line.isService || service
	if service {
		stderrIsQueued.Store(true)
	}
	if _, err := a.Target(ctx); err == nil { // opening the first session reports the error
		a.noticeSavedContext()
	}

	s := a.newSessions()
	s.WaitsForTicket = service
	return s
}

func (a *App) newSessions() *target.Sessions {
	s := &target.Sessions{
		Config:         func(ctx context.Context) (ops.Config, error) { return a.DialConfig(ctx, ops.DefaultSessionTimeout) },
		AllowDeparture: a.allowOfflineExit,
		WaitLeft:       a.WaitLeft,
		OnOutage:       a.reportOutage,
		Loop:           session.Loop[*ops.Conn]{Outages: a.Line.outages},
	}
	s.Dial, s.OnChange = s.OpenForLoop, func(c session.Change) {
		stderrIsQueued.Store(true)
		reportSession(a, c)
	}
	return s
}

// noticeSavedContext prints a notice if a non-interactive command relies on the ensemble saved by 'context
// use'.
func (a *App) noticeSavedContext() {
	// Not advice: the message mentions 'context use' only as the cause.
	if a.Line.usesSavedContext && !a.Answerable {
		a.Notice("using " + a.Line.Target.Label() + ", selected by 'context use'; pass --context in scripts")
		a.Line.usesSavedContext = false // print the notice only once
	}
}

// allowOfflineExit registers conn so that the command can exit while no server is reachable.
func (a *App) allowOfflineExit(conn *ops.Conn) {
	if a.Line.cmd != nil {
		a.Line.offlineExit.Watch(a.Line.cmd.Context(), conn)
	}
}

// WorkerSignals prepares the process to run as a queue or pool worker, and sets up two-stage shutdown. The
// first signal cancels begin, so that the worker starts no new work. A later signal cancels ctx.
func WorkerSignals(a *App) (ctx, begin context.Context, stop func()) {
	if !a.Shell.InShell { // a shell's other commands may need more threads
		subprocess.UseOneProcessor()
	}
	ctx, begin, stop = Signals(a).TwoSteps(a.Line.cmd.Context(), a.Notice)
	context.AfterFunc(begin, a.Line.offlineExit.Begin)
	return ctx, begin, stop
}

// reportSession notifies the user and systemd of a change in the connection state.
func reportSession(a *App, c session.Change) {
	if c.State != session.Connected || c.Outage > 0 {
		stderrIsQueued.Store(true)
		a.Notice(c.String())
	}
	if c.State == session.Connected {
		sdnotify.Connected()
	} else if SpeaksForUnit(a) {
		sdnotify.Waiting(c.String())
	}
}

// ReportOutages makes the session of [App.Do] report its outages, as the sessions of [App.Keep] do. It is for
// long-running commands, and must be called before the session is opened.
func ReportOutages(a *App) { a.Line.reportsOutages = true }

// reportOutage reports why no server is reachable, at increasing intervals. Called with nil, it reports the end
// of the outage, even if another session of the invocation has seen its start.
func (a *App) reportOutage(why error) {
	if change, ok := a.Line.outages.Observe(why); ok {
		reportSession(a, change)
	}
}

// SpeaksForUnit reports whether this invocation should send its state to systemd. That is true for the unit's
// main process, and for a service even if a start script launched it. A 'lock run' in such a script is only
// one step and must not mark the unit as ready.
func SpeaksForUnit(a *App) bool { return a.Line.isService || sdnotify.IsMainProcess() }
