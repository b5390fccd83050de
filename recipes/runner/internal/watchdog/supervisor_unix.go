//go:build unix

package watchdog

import (
	"cmp"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/clock"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
)

// Bounds of the polling interval. Polling is needed because no event occurs when a process leaves its group
// or another process's child exits.
const (
	minPoll = 200 * time.Microsecond
	maxPoll = 250 * time.Millisecond
)

// Now returns the time on the clock that a watchdog shares with its owner.
func Now() time.Duration { return clock.Now() }

// Supervisor starts, monitors and terminates one job at a time, as its owner requests. It runs either in a
// watchdog process or in the owner's own process. In a watchdog, every child of the job's parent, apart from
// signal sentinels, is assumed to belong to the job.
type Supervisor struct {
	requests      <-chan Request // closed when the owner has died
	report        func(Report)
	roots         func() []int
	sigchld       chan os.Signal
	outerShutdown chan os.Signal // receives outerShutdownSignal; nil outside a watchdog

	inSlot          bool       // jobs run under a subreaper in a shared watchdog
	subreaper       *subreaper // reused between jobs
	subreaperKilled bool       // the job's subreaper was killed

	sigtermSeenAt time.Duration // when SIGTERM killed the job's unit sentinel (see ObserveUnit), or 0
}

// NewSupervisor returns a supervisor. In a watchdog, roots is nil. Elsewhere roots returns the children of
// this process that belong to the job, and the caller must close the supervisor.
func NewSupervisor(requests <-chan Request, report func(Report), roots func() []int) *Supervisor {
	s := &Supervisor{requests: requests, report: report, roots: roots, sigchld: make(chan os.Signal, 1)}
	signal.Notify(s.sigchld, syscall.SIGCHLD)
	if s.inWatchdog() {
		s.outerShutdown = make(chan os.Signal, 1)
		signal.Notify(s.outerShutdown, outerShutdownSignal)
	}
	return s
}

// Close removes the supervisor's signal handlers and kills its subreaper, if any.
func (s *Supervisor) Close() {
	signal.Stop(s.sigchld)
	signal.Stop(s.outerShutdown)
	s.stopSubreaper()
}

func (s *Supervisor) inWatchdog() bool { return s.roots == nil }

// Run starts a job, and returns when the job is over or its subreaper has been killed. Unless the job runs in
// a slot, the calling goroutine's thread must outlive the job: Linux sends the parent-death signal when the
// forking thread exits (golang.org/issue/27505).
func (s *Supervisor) Run(job Job, lease shutdown.Lease) {
	for range len(s.outerShutdown) { // discard a signal that was meant for an earlier job
		<-s.outerShutdown
	}
	s.sigtermSeenAt = 0

	f := &processTree{roots: s.roots, env: job.Env, terminalObserver: observer{wanted: job.Observed}, ownerGroup: job.OwnerGroup}
	if len(job.Files) > 3 {
		f.terminalModes = saveModes(job.Files[3])
	}
	defer f.killSentinels()

	startReport := s.start(job, f)
	if s.subreaperKilled {
		return
	}
	if startReport.Kind != Started {
		f.killSentinels() // the owner may kill the watchdog once it has the report
	}
	if s.report(startReport); startReport.Kind == Started {
		s.supervise(f, shutdown.New(job.Rules, lease))
	}
}

// TerminateOrphans terminates a job whose watchdog was killed. The job's exit status is lost. group is 0 if
// the watchdog had not yet answered the start request. mainPID is 0 in that case too, or if the command has exited.
func (s *Supervisor) TerminateOrphans(mainPID, group int, requested time.Time, rules shutdown.Rules, lease shutdown.Lease) {
	f := &processTree{group: group, roots: s.roots, mainStatus: new(syscall.WaitStatus(syscall.SIGKILL))}
	if group == 0 {
		f.candidateGroups = unreportedGroups(requested)
	}
	if !adoptsOrphans() {
		// Only the process groups identify the job, and the command may have created one.
		f.mainPID = mainPID
		f.abandoned = true
	}

	m := shutdown.New(rules, lease)
	m.Terminate(Now())
	m.MainExited(Now(), 0)
	s.supervise(f, m)
}

// start starts a job and returns a Started, StartFailed or OutOfResources report.
func (s *Supervisor) start(job Job, f *processTree) Report {
	if s.inWatchdog() {
		defer closeAll(job.Files)
		if slices.Contains(job.Files, -1) {
			return failureReport(OutOfResources, syscall.EMFILE)
		}
	}
	if s.inSlot {
		return s.startInSubreaper(job, f)
	}

	attr := &syscall.ProcAttr{Dir: job.Dir, Env: job.Env, Sys: &syscall.SysProcAttr{Setpgid: true}}
	for _, fd := range job.Files[:3] {
		attr.Files = append(attr.Files, uintptr(fd))
	}
	if len(job.Files) > 3 {
		attr.Sys.Foreground, attr.Sys.Ctty = true, job.Files[3]
	}

	dieWithParent(attr.Sys, syscall.SIGKILL)
	if s.inWatchdog() {
		// SIGTERM suffices, because the owner terminates the whole job if the watchdog dies.
		dieWithParent(attr.Sys, syscall.SIGTERM)
		f.zombieLeader = newGroupWithZombieLeader()
		if f.zombieLeader > 0 {
			f.group, attr.Sys.Pgid = f.zombieLeader, f.zombieLeader
			f.maintainSentinels()
		}
	}

	var err error
	f.mainPID, err = syscall.ForkExec(job.Path, job.Argv, attr)
	f.group = cmp.Or(f.zombieLeader, f.mainPID)

	// With a terminal, the group must stay alive. An interactive shell leaves the group, but moves it back to the
	// foreground on exit.
	if err != nil || !job.Terminal {
		f.reapLeader()
	}

	if err != nil {
		return failureReport(StartFailed, err)
	}
	return Report{Kind: Started, First: f.mainPID, Group: f.group, ChecksSender: f.terminalObserver.ChecksSender()}
}

func failureReport(kind ReportKind, err error) Report {
	errno, _ := err.(syscall.Errno) //nolint:errorlint // system calls return it bare
	return Report{Kind: kind, Errno: errno}
}

func closeAll(fds []int) {
	for _, fd := range fds {
		_ = syscall.Close(fd) // there is no buffered data to lose
	}
}

// supervise is the event loop for a running job. It feeds requests and process events to the shutdown state
// machine and carries out its decisions, until the job is over or its subreaper is killed.
func (s *Supervisor) supervise(f *processTree, m *shutdown.Machine) {
	requests := s.requests
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	var pollingSince time.Duration // when polling began
	var events <-chan subreaperEvent
	if f.subreaper != nil {
		events = f.subreaper.events
	}

	for {
		f.maintainSentinels()
		s.reportChanges(f, m)

		now := Now()
		settleHelpers(f, m, now)
		step := m.Step(now, f.remaining())
		s.performStep(f, step)
		f.unitGotSigterm = false
		if step.Over {
			f.killSentinels()
			s.report(Report{Kind: JobDone, At: Now(), Status: *f.mainStatus, Childless: f.childless})
			return
		}

		wait := time.Hour
		if step.Next > 0 {
			wait = step.Next - now
		}
		if step.Polls {
			if pollingSince == 0 {
				pollingSince = now
			}
			wait = min(wait, min(max((now-pollingSince)/4, minPoll), maxPoll))
		}
		timer.Reset(wait)

		select {
		case r, ok := <-requests:
			if !ok {
				requests, r.Kind = nil, Terminate
				f.returnTerminal()
			}
			s.handleRequest(f, m, r)
		case e := <-events:
			f.childless = e.childless
			if e.statusChanged {
				f.recordMainStatus(e.status)
			}
		case <-s.outerShutdown:
			m.OuterJobTerminating()
		case <-s.sigchld:
			s.subreaperKilled = f.subreaper != nil && !f.subreaper.isAlive()
			if s.subreaperKilled {
				return
			}
		case <-timer.C:
		}

		f.reap()
	}
}

// settleHelpers keeps the helpers of a finished script from counting as unfinished work. The readers of daemons are
// sought only at the end of the grace period, because a daemon may still close the pipe and let them finish.
func settleHelpers(f *processTree, m *shutdown.Machine, now time.Duration) {
	switch deadline, pending := m.LeftoversDeadline(); {
	case !pending:
	case now < deadline:
		f.killOrphanedSleeps()
	default:
		f.findDaemonReaders()
	}
}

func (s *Supervisor) handleRequest(f *processTree, m *shutdown.Machine, r Request) {
	switch r.Kind {
	case Renew:
		m.Lease = r.Lease
	case Forward:
		f.unitGotSigterm = r.Signal == syscall.SIGTERM && s.jobGetsSigtermToo(f, m.Lease)
		m.Signal(Now(), r.Signal)
	case ForwardToMain:
		m.SignalMain(Now(), r.Signal)
	case Terminate:
		m.Terminate(Now())
	case ObserveTerminal:
		f.terminalObserver.wanted = true
	case ObserveUnit:
		f.unitObserver.wanted = true
	}
}

// unitStopDelay is how much later than the owner the job may receive SIGTERM. systemd signals a unit's main
// process first and then the others.
const unitStopDelay = 50 * time.Millisecond

// jobGetsSigtermToo reports whether the sender of the owner's SIGTERM also signalled the job, as systemd does
// when it stops a unit. In that case, forwarding the signal would deliver it twice. It waits briefly to see
// whether SIGTERM kills the unit sentinel.
func (s *Supervisor) jobGetsSigtermToo(f *processTree, lease shutdown.Lease) bool {
	began := Now()
	end := began + leasetime.DuplicateSignalWindow
	if lease.Kill > 0 {
		end = min(end, lease.Kill)
	}

	for s.sigtermSeenAt == 0 || began-s.sigtermSeenAt > leasetime.DuplicateSignalWindow {
		if f.unitObserver.Sentinel == nil || Now() >= end {
			return false
		}

		// On a busy machine the signal may still be pending, so make the sentinel exit and check its status.
		if Now() >= began+unitStopDelay {
			f.unitObserver.Dismiss()
		}

		time.Sleep(time.Millisecond)
		f.reap()
		s.reportSignals(f)
	}
	return true
}

// reportSignals sends the owner the terminal signals that the job has received. For SIGTERM it only records
// the time.
func (s *Supervisor) reportSignals(f *processTree) {
	for _, seen := range f.observedSignals {
		switch seen {
		case syscall.SIGTERM:
			s.sigtermSeenAt = Now()
		case syscall.SIGTTIN, syscall.SIGTTOU:
			f.saveModesOnRequest()
			fallthrough
		case syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTSTP:
			s.report(Report{Kind: SignalObserved, Signal: seen, At: Now()})
		}
	}
	f.observedSignals = nil
}

// reportChanges reports signals and the exit of the main process. The exit is held back until a dismissed
// sentinel has exited, because the sentinel may have seen the signal that caused it.
func (s *Supervisor) reportChanges(f *processTree, m *shutdown.Machine) {
	s.reportSignals(f)
	if f.mainStatus == nil || f.awaitsSentinel() || m.HasMainExited() {
		return
	}

	var killedBy syscall.Signal
	if f.mainStatus.Signaled() {
		killedBy = f.mainStatus.Signal()
	}
	m.MainExited(Now(), killedBy)
	if !f.isKnownEmpty() { // otherwise the JobDone report follows at once and carries the status
		s.report(Report{Kind: MainExited, Status: *f.mainStatus})
	}
}

func (s *Supervisor) performStep(f *processTree, step shutdown.Step) {
	for _, notice := range step.Notices {
		r := Report{Kind: ShutdownNotice, Notice: notice}
		switch notice {
		case shutdown.TerminatingLeftovers, shutdown.CutShort:
			r.Names = f.names(step.Sends[len(step.Sends)-1].To)
		case shutdown.Waiting, shutdown.DaemonsLeftRunning:
			r.Names = f.names(shutdown.Everyone)
			if len(r.Names) == 0 {
				continue
			}
		}
		s.report(r)
	}

	for _, send := range step.Sends {
		if denied := f.signal(send); len(denied) > 0 {
			s.report(Report{Kind: SignalDenied, Names: denied})
		}
	}
}
