//go:build unix

package runner

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

const runAsOwner hints.Hint = "not permitted to signal {processes}: waiting for the job to exit, which may happen after the lock is lost; run zooctl as the user of the job, or as root"

// Supported reports whether Run can run commands on this system.
func Supported() bool { return true }

// Run runs c for as long as the lease is held, and returns when the job has exited. A nil lease is never
// lost.
//
// If the command was not started, the error is ErrNotFound, ErrCannotRun, ErrNoLease or a *SignalError. If
// ctx was cancelled, the error is its cause. If the watchdog was killed, it is ErrGuardKilled. If the job failed
// its [Liveness] check, the error says so. Otherwise the error is nil, whatever the command's exit code.
func Run(ctx context.Context, c Command, lease Lease) (outcome Outcome, err error) {
	var path string
	inTurn(func() { path, err = c.findExecutable() })
	if err != nil {
		return Outcome{}, err
	}

	r := &run{Command: c.withDefaults(lease), lease: lease}
	_, r.isCheck = c.Stdin.(probe.NoInput)
	if r.OnStart != nil {
		onEnd := r.OnStart()
		defer func() { onEnd(r.wasInterrupted, err) }()
	}

	if session.SimulatedJob != nil {
		if err = awaitSafetyMargin(ctx, lease); err == nil {
			err = session.SimulatedJob(ctx)
		}
		return Outcome{}, err
	}

	err = r.execute(ctx, path)
	r.notifier.finish()
	if r.watchdogKilled {
		if r.OnGuardKilled != nil {
			awaitOtherOrphans()
			r.OnGuardKilled()
		}
		err = ErrGuardKilled
	}
	return r.outcome, err
}

// run is the state of one Run call. It handles the job's lease, signals, terminal and messages, while the
// supervisor manages the processes. Only Run's goroutine uses it.
type run struct {
	Command
	isCheck  bool // the command is a health check; see probe.NoInput
	notifier notifier
	pipes    pipes
	outcome  Outcome

	supervisor       supervisor
	watchdog         *watchdogProcess // the supervisor, if that is a watchdog
	pool             *watchdogPool
	orphans          *orphanTracker
	startRequestedAt time.Time // when the watchdog was asked to start the job
	mainPID, group   int       // the command's PID and initial process group
	mainExited       bool
	childless        bool // the watchdog has no children left after the job
	watchdogKilled   bool

	lease     Lease
	session   sessionLease // the lease, if it belongs to a session
	renewAt   time.Time    // when to send the supervisor new lease deadlines
	suspended bool         // no quorum of the servers confirms the lease

	checks livenessChecks

	signals        chan os.Signal
	forwarded      map[syscall.Signal]bool
	wasInterrupted bool

	tty *terminal
	terminalSharing
	sentinels
}

func (r *run) execute(ctx context.Context, path string) error {
	r.session, _ = r.lease.(sessionLease)
	if l, ok := r.session.(interface{ SetGrace(time.Duration) }); ok { // a group membership has no grace period to set
		l.SetGrace(r.Grace)
	}

	if r.lease != nil {
		defer r.preventSuspension()()
	}
	if err := awaitSafetyMargin(ctx, r.lease); err != nil {
		return err
	}

	defer r.handleSignals()()
	if err := r.checkCanStart(ctx); err != nil {
		return err
	}

	ownprocess.ReserveThreads()
	checkEnv := r.Env // a check is not part of the job, so it must not get the job's marker
	var mark string
	r.Env, mark = withJobMarker(r.Env)

	// The watchdog is released after the tracking stops, so that this program does not adopt the job's daemons.
	defer r.releaseWatchdog()
	r.orphans = adoptOrphans(mark, r.isCheck)
	defer r.orphans.stopTracking()

	r.notify(EventAcquired, nil)
	if r.isCheck {
		r.Stdin = nil
	} else {
		r.tty = openTerminal()
	}
	defer r.tty.close()
	defer r.releaseTerminal()
	defer r.finishOwnSentinel()

	if err := r.start(path); err != nil {
		return err
	}
	r.scheduleSentinel()
	defer r.pipes.finish()
	defer r.startChecks(ctx, checkEnv)()

	return r.eventLoop(ctx)
}

// checkCanStart returns an error if ctx is cancelled, a termination signal has arrived, or the lease expires too
// soon.
func (r *run) checkCanStart(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for range len(r.signals) {
		if s, ok := (<-r.signals).(syscall.Signal); ok && shutdown.IsTermination(s) {
			return &SignalError{s}
		}
	}
	return r.checkLease()
}

// watchdogWakeInterval is the longest interval of the event loop's timer. Each time the timer fires, the
// watchdog gets SIGCONT in case it has been suspended.
const watchdogWakeInterval = 2 * time.Second

// eventLoop handles events until the job is over. If the job was unhealthy or ctx was cancelled, it returns the cause.
func (r *run) eventLoop(ctx context.Context) (cause error) {
	done := ctx.Done()
	var lost <-chan struct{}
	if r.lease != nil {
		lost = r.lease.Lost()
	}

	began := time.Now()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	for over := false; !over; {
		r.maintainChecks()
		timer.Reset(min(watchdogWakeInterval, r.nextLeaseCheck(), r.nextSentinelCheck(), r.nextTerminalCheck(time.Since(began))))
		select {
		case report, alive := <-r.supervisor.reports():
			if !alive {
				r.terminateOrphans()
				continue
			}
			over = r.handleReport(report)
		case s := <-r.signals:
			if n, ok := s.(syscall.Signal); ok {
				r.forwardSignal(n)
			}
		case s := <-r.tty.ownGroupRequests():
			if n, ok := s.(syscall.Signal); ok {
				r.grantTerminalToNeighbour(n)
			}
		case <-lost:
			lost = nil
			r.handleLeaseLoss(r.lease.Err())
		case result := <-r.checks.results:
			r.handleCheck(ctx, result)
		case <-done:
			done = nil
			cause = context.Cause(ctx)
			r.forwardPending() // forward first, so that a job that already received SIGTERM does not get it twice
			r.sendRequest(watchdog.Request{Kind: watchdog.Terminate})
		case <-timer.C:
			if r.watchdog != nil {
				r.watchdog.wake()
			}
			r.maintainLease()
			r.maintainSentinel()
			r.maintainTerminal()
		}
	}

	// The lease may have been lost just as the command exited.
	select {
	case <-lost:
		r.recordLoss(r.lease.Err())
	default:
	}

	return cmp.Or(r.checks.unhealthy, cause)
}

// sendRequest sends req to the supervisor. Errors are ignored because eventLoop detects a dead watchdog.
func (r *run) sendRequest(req watchdog.Request) { _ = r.supervisor.send(req) }

func (r *run) handleReport(report watchdog.Report) (over bool) {
	switch report.Kind {
	case watchdog.SignalObserved:
		r.handleObservedSignal(report.Signal, report.At)
	case watchdog.MainExited:
		r.recordStatus(report.Status)
		r.releaseTerminal() // Ctrl-C must reach this program while it waits for the job's remaining processes
	case watchdog.ShutdownNotice:
		r.handleNotice(report.Notice, joinNames(report.Names))
	case watchdog.SignalDenied:
		r.outcome.Unsignalled = true
		r.warn("%s", runAsOwner.With(joinNames(report.Names)))
	case watchdog.JobDone:
		r.recordStatus(report.Status)
		r.recordOverdue(report.At)
		r.childless = report.Childless
		return true
	}
	return false
}

func (r *run) handleNotice(notice shutdown.Notice, processes string) {
	switch notice {
	case shutdown.LeaseExpired:
		r.handleLeaseLoss(r.explainExpiry())
	case shutdown.Interrupted:
		r.interrupt(syscall.SIGHUP)
	case shutdown.KilledOnRequest:
		r.warn("second signal: killing the command")
	case shutdown.KilledAfterGrace:
		r.warn("%s", withHint("killing the job with SIGKILL, because it is still running after the grace period", r.GraceHint))
	case shutdown.KilledAtLeaseEnd:
		r.warn("killing the job with SIGKILL, because it is still running at the end of its lease")
	case shutdown.TerminatingLeftovers, shutdown.CutShort:
		r.handleLeftovers(notice, processes)
	case shutdown.Waiting:
		r.message("the command has exited; waiting for its remaining processes: %s", processes)
	case shutdown.DaemonsLeftRunning:
		r.message("still running after the command: %s", withHint(processes, r.SurvivorsHint))
	}
}

// handleLeftovers reports that processes which outlived the command are being terminated, and fails the job if the
// notice says so.
func (r *run) handleLeftovers(notice shutdown.Notice, processes string) {
	hint := r.SurvivorsHint
	if notice == shutdown.CutShort && r.outcome.Code == 0 {
		r.outcome.Code = codeCutShort
		r.outcome.CutShort = true
		processes += "; " + cutShortMessage
		hint = r.CutShortHint
	}

	if r.wasInterrupted || r.outcome.Lost || isKeySignal(r.outcome.Signal) {
		hint = "" // no value of Survivors would have spared the processes
	}
	r.warn("the command has exited; terminating its remaining processes: %s", withHint(processes, hint))
}

// recordStatus records the exit status of the main process.
func (r *run) recordStatus(status syscall.WaitStatus) {
	if r.mainExited {
		return
	}
	r.mainExited = true

	o := &r.outcome
	o.Code = status.ExitStatus()
	if status.Signaled() {
		o.Signal = status.Signal()
		o.Code = 128 + int(o.Signal)
	}

	r.recordKeyOutcome()
	r.propagateKeySignal()
}

// joinNames returns the names of processes for a message.
func joinNames(names []string) string { return elide.List(names, 5) }

func (r *run) message(format string, args ...any) { r.enqueueMessage(r.OnMessage, format, args) }

func (r *run) warn(format string, args ...any) { r.enqueueMessage(r.OnWarning, format, args) }

func (r *run) enqueueMessage(to func(string), format string, args []any) {
	if to != nil {
		r.notifier.enqueue(func() { to(fmt.Sprintf(format, args...)) })
	}
}
