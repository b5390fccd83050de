package cli

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Keep returns the sessions for work that outlasts them, such as a wait, a watch or a job; for one piece of work
// there is [App.Do]. A service waits for its first server indefinitely: it may start before ZooKeeper does.
//
// In a script, Keep names an ensemble that only 'context use' has chosen.
func (a *App) Keep(ctx context.Context, service bool) *target.Sessions {
	a.Line.service = a.Line.service || service
	if _, err := a.Target(ctx); err == nil { // otherwise the first session fails with it
		a.nameChosenEnsemble()
	}
	return a.newSessions()
}

func (a *App) newSessions() *target.Sessions {
	s := &target.Sessions{
		Config:         func(ctx context.Context) (ops.Config, error) { return a.DialConfig(ctx, ops.DefaultSessionTimeout) },
		AllowDeparture: a.watchDeparture, WaitLeft: a.WaitLeft,
	}
	s.Dial, s.OnChange = s.OpenForLoop, func(c session.Change) { reportSession(a, c) }
	return s
}

func (a *App) nameChosenEnsemble() {
	// Not advice: it names the command that has made the choice.
	if a.Line.chosenBefore && !a.Answerable {
		a.Notice("this works on " + a.Line.Target.Label() + ", which 'context use' has chosen; --context names it in scripts")
		a.Line.chosenBefore = false // once is enough
	}
}

func (a *App) watchDeparture(conn *ops.Conn) {
	if a.Line.cmd != nil {
		a.Line.departure.Watch(a.Line.cmd.Context(), conn)
	}
}

// WorkerSignals prepares this program to be a worker, and handles its signals, see [subprocess.Signals.TwoSteps].
func WorkerSignals(a *App) (ctx, begin context.Context, stop func()) {
	if !a.Shell.InShell { // other lines may need more
		subprocess.KeepThreadsFew()
	}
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

// outageReporter returns a function that tells the user, at growing intervals, why there is no server.
func outageReporter(a *App) func(why error) {
	var outage session.Outage
	return func(why error) {
		if outage.IsDue(why) {
			reportSession(a, session.Change{State: session.NoServer, Why: why, First: true})
		} else if why == nil {
			reportSession(a, session.Change{State: session.Connected})
		}
	}
}

// SpeaksForUnit reports whether the line reports its state to systemd. A service does that from a start script,
// too. A 'lock run' there is only a step, and the unit is not ready because of it.
func SpeaksForUnit(a *App) bool { return a.Line.service || sdnotify.IsMainProcess() }
