package cli

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Sessions resolves the ensemble of an invocation and opens sessions with it. It applies the credentials and
// timeouts, and reports outages.
type Sessions struct {
	shell    *ShellState
	settings *Settings
	line     *Invocation
	io       *IO

	Resolved         *Target // the result of [Sessions.Target]; nil until the first use
	usesSavedContext bool    // the ensemble comes from 'context use', not from a flag or environment variable

	timeoutUse     *timeoutUse            // nil without --timeout
	outages        *session.OutageLimiter // shared by all sessions on the Target
	offlineExit    *subprocess.OfflineExit
	isService      bool // the command is a long-running service, so it waits for servers indefinitely
	reportsOutages bool // see [Sessions.ReportOutages]
}

// Keep returns a source of sessions for work that must survive session expiry, such as a wait, a watch or a
// job. Use [Sessions.Do] for a single operation. If service is set, the first connection is retried indefinitely,
// since a service may start before ZooKeeper. Once connected, a service also waits for a new Kerberos ticket.
//
// In a script, Keep prints a notice if the ensemble was selected only by 'context use'.
func (s *Sessions) Keep(ctx context.Context, service bool) *target.Sessions {
	s.isService = s.isService || service
	if service {
		stderrIsQueued.Store(true)
	}
	if _, err := s.Target(ctx); err == nil { // opening the first session reports the error
		s.noticeSavedContext()
	}

	source := s.newSessions()
	source.WaitsForKerberosTicket = service
	return source
}

func (s *Sessions) newSessions() *target.Sessions {
	source := &target.Sessions{
		Config:         func(ctx context.Context) (ops.Config, error) { return s.DialConfig(ctx, ops.DefaultSessionTimeout) },
		AllowDeparture: s.allowOfflineExit,
		WaitLeft:       s.line.WaitLeft,
		OnOutage:       s.reportOutage,
		Outages:        s.outages,
	}
	source.Dial, source.OnChange = source.OpenForLoop, func(c session.Change) {
		stderrIsQueued.Store(true)
		s.reportSession(c)
	}
	return source
}

// noticeSavedContext prints a notice if a non-interactive command relies on the ensemble saved by 'context
// use'.
func (s *Sessions) noticeSavedContext() {
	// Not advice: the message mentions 'context use' only as the cause.
	if s.usesSavedContext && !s.io.CanPrompt {
		s.io.Notice("using " + s.Resolved.Label() + ", selected by 'context use'; pass --context in scripts")
		s.usesSavedContext = false // print the notice only once
	}
}

// allowOfflineExit registers conn so that the command can exit while no server is reachable.
func (s *Sessions) allowOfflineExit(conn *ops.Conn) {
	if s.line.cmd != nil {
		s.offlineExit.Watch(s.line.cmd.Context(), conn)
	}
}

// WorkerSignals prepares the process to run as a queue or pool worker, and sets up two-stage shutdown. The
// first signal cancels begin, so that the worker starts no new work. A later signal cancels ctx.
func (p *Processes) WorkerSignals() (ctx, begin context.Context, stop func()) {
	if !p.shell.InShell { // a shell's other commands may need more threads
		subprocess.UseOneProcessor()
	}
	ctx, begin, stop = p.shell.Signals().TwoSteps(p.line.cmd.Context(), p.io.Notice)
	context.AfterFunc(begin, p.sessions.offlineExit.Begin)
	return ctx, begin, stop
}

// reportSession notifies the user and systemd of a change in the connection state.
func (s *Sessions) reportSession(c session.Change) {
	if c.State != session.Connected || c.Outage > 0 {
		stderrIsQueued.Store(true)
		s.io.Notice(c.String())
	}
	if c.State == session.Connected {
		sdnotify.Connected()
	} else if s.SpeaksForUnit() {
		sdnotify.Waiting(c.String())
	}
}

// ReportOutages makes the session of [Sessions.Do] report its outages, as the sessions of [Sessions.Keep] do. It is for
// long-running commands, and must be called before the session is opened.
func (s *Sessions) ReportOutages() { s.reportsOutages = true }

// reportOutage reports why no server is reachable, at increasing intervals. Called with nil, it reports the end
// of the outage, even if another session of the invocation has seen its start.
func (s *Sessions) reportOutage(why error) {
	if change, ok := s.outages.Observe(why); ok {
		s.reportSession(change)
	}
}

// SpeaksForUnit reports whether this invocation should send its state to systemd. That is true for the unit's
// main process, and for a service even if a start script launched it. A 'lock run' in such a script is only
// one step and must not mark the unit as ready.
func (s *Sessions) SpeaksForUnit() bool { return s.isService || sdnotify.IsMainProcess() }
