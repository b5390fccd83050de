//go:build unix

package shutdown

import (
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/zk/leasetime"
)

// reloadWindow is how long a command must survive a forwarded SIGHUP for the signal to count as a
// configuration reload rather than as a request to exit.
const reloadTime = time.Second

// Leftovers selects what happens to processes that remain after the command exits on its own.
type Leftovers int

// The policies for leftover processes. Their values must match those of runner.Survivors.
const (
	ReportDaemons Leftovers = iota // terminate the process group; report daemons and let them run
	WaitForAll
	TerminateDaemons
	LeaveAll
)

// Rules holds a job's grace periods and its policy for leftover processes.
type Rules struct {
	Grace         time.Duration
	LeftoverGrace time.Duration // replaces Grace after the command exits on its own
	Leftovers     Leftovers
}

// Lease holds the times at which a job gets SIGTERM and SIGKILL unless the lease is renewed.
type Lease struct{ Term, Kill time.Duration }

// Target selects processes of a job.
type Target int

// The sets of processes that a signal can be sent to.
const (
	Nobody     Target = iota
	Group             // processes in the command's process group
	Daemons           // processes outside the command's process group
	Background        // processes that ignore SIGINT and SIGQUIT, as a script's "cmd &" does
	Nohup             // processes that ignore SIGHUP
	Everyone
)

// Send is a signal to send. SIGTERM goes only to processes that have not received it yet.
type Send struct {
	Signal syscall.Signal
	To     Target
	// Final marks a SIGTERM that will be followed by SIGKILL. It must also reach the jobs of a nested zooctl,
	// even a worker that would otherwise let its jobs finish.
	Final bool
}

// Notice is a decision to report to the process that holds the lease.
type Notice int

// The possible values of a Notice.
const (
	LeaseExpired         Notice = iota + 1 // the job is being terminated because the lease was not renewed
	Interrupted                            // SIGHUP terminated the command instead of reloading it
	KilledOnRequest                        // a second signal asked to kill the job
	TerminatingLeftovers                   // processes that outlived the command are being terminated
	Waiting                                // processes that outlived the command are awaited without a timeout
	DaemonsLiveOn                          // the job is over, but processes outside its process group keep running
)

// Remaining describes the processes that still run after the main process has exited.
type Remaining struct {
	Group bool // at least one process remains in the command's process group
	Any   bool // at least one process remains, in any process group
}

// Step lists the actions that the caller must perform now.
type Step struct {
	Sends   []Send
	Notices []Notice
	Over    bool          // the job is over, so its lock may be released
	Next    time.Duration // when to call Step again if no event occurs first; 0 if nothing is scheduled
	Polls   bool          // the caller must poll, because processes may exit or change group without an event
}

// stage is the progress of a shutdown.
type stage int

const (
	running     stage = iota // no signal is scheduled
	finishing                // the main process has exited; the others get SIGTERM at Machine.stageDeadline
	terminating              // SIGTERM was sent; SIGKILL follows at Machine.stageDeadline
	killing
)

// Machine is the shutdown state machine for one job.
type Machine struct {
	Rules
	Lease Lease

	stage          stage
	due            time.Duration
	mustEnd        Target // processes that must exit; Everyone unless the command exits on its own
	exitedOnItsOwn bool   // the command exited without being asked to, so Rules.Leftovers applies
	mainExited     bool
	leaseExpired   bool

	request   syscall.Signal                   // the termination signal received; SIGTERM takes precedence
	forwarded map[syscall.Signal]time.Duration // when each termination signal was last forwarded
	stopAsked time.Duration                    // the time of the first SIGTERM or SIGINT

	step Step // actions accumulated for the next call of Step
}

// New returns the state machine for a job that has just started.
func New(rules Rules, lease Lease) *Machine {
	return &Machine{Rules: rules, Lease: lease, mustEnd: Everyone, forwarded: map[syscall.Signal]time.Duration{}}
}

// IsTermination reports whether s asks a program to exit.
func IsTermination(s syscall.Signal) bool {
	return s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGHUP || s == syscall.SIGQUIT
}

// Terminate sends SIGTERM to the whole job and schedules SIGKILL (rule 2 in the package comment).
func (m *Machine) Terminate(now time.Duration) {
	if m.stage >= terminating && m.mustEnd == Everyone {
		return
	}
	m.mustEnd, m.exitedOnItsOwn = Everyone, false
	m.terminate(now + m.Grace)
}

func (m *Machine) terminate(killAt time.Duration) {
	m.stage, m.due = terminating, killAt
	m.step.Sends = append(m.step.Sends, Send{Signal: syscall.SIGTERM, To: m.mustEnd, Final: true})
}

// OuterJobTerminating sends SIGTERM because this job is nested in another job that is being terminated. The
// outer job's supervisor enforces the grace period.
func (m *Machine) OuterJobTerminating() {
	m.request = syscall.SIGTERM
	m.step.Sends = append(m.step.Sends, Send{Signal: syscall.SIGTERM, To: Everyone, Final: true})
}

// Signal handles a signal forwarded by the lease holder (rule 3 in the package comment).
func (m *Machine) Signal(now time.Duration, s syscall.Signal) {
	if !IsTermination(s) {
		m.send(s, targetOf(s))
		return
	}
	if m.forwardedWithin(now, s, leasetime.DuplicateSignalWindow) {
		return
	}
	m.forwarded[s] = now
	stops := s == syscall.SIGTERM || s == syscall.SIGINT
	if stops && m.stopAsked == 0 {
		m.stopAsked = now
	}
	switch {
	case stops && now-m.stopAsked >= leasetime.DuplicateSignalWindow:
		m.notice(KilledOnRequest)
		m.stage, m.mustEnd = killing, Everyone
	case m.mainExited, m.stage >= terminating && s == syscall.SIGTERM:
		m.Terminate(now)
	default:
		m.send(s, targetOf(s))
		if s != syscall.SIGHUP && m.request != syscall.SIGTERM {
			m.request = s
		}
	}
}

// targetOf returns the recipients of s. Daemons are spared signals meant only for the command, because a
// reload signal would kill them.
func targetOf(s syscall.Signal) Target {
	if s == syscall.SIGHUP || (!IsTermination(s) && s != syscall.SIGSTOP && s != syscall.SIGCONT) {
		return Group
	}
	return Everyone
}

func (m *Machine) forwardedWithin(now time.Duration, s syscall.Signal, span time.Duration) bool {
	at, ok := m.forwarded[s]
	return ok && now-at < span
}

// MainExited handles the exit of the main process. killedBy is the signal that killed it, or 0.
func (m *Machine) MainExited(now time.Duration, diedOf syscall.Signal) {
	m.mainExited = true
	if m.request == 0 && (diedOf == syscall.SIGHUP || m.forwardedWithin(now, syscall.SIGHUP, reloadTime)) {
		m.request = syscall.SIGHUP
		m.notice(Interrupted)
	}
	if m.request == 0 && (diedOf == syscall.SIGINT || diedOf == syscall.SIGQUIT) {
		m.request, m.stopAsked = diedOf, now
	}
	switch {
	case m.stage >= terminating:
	case m.request == syscall.SIGTERM: // a second SIGTERM would interrupt cleanup commands
		m.stage, m.due = terminating, now+m.Grace
	case m.request != 0:
		m.stage, m.due = finishing, now+m.Grace
		m.terminateUnreached()
	default:
		m.applyLeftovers(now)
	}
}

// HasMainExited reports whether MainExited was called.
func (m *Machine) HasMainExited() bool { return m.mainExited }

// terminateUnreached sends SIGTERM to the processes that did not receive the termination signal or that
// ignore it. The others may be cleaning up and are spared.
func (m *Machine) terminateUnreached() {
	if _, ok := m.forwarded[m.request]; !ok || m.request == syscall.SIGHUP { // daemons missed the signal: neither a terminal's signals nor a forwarded SIGHUP go beyond the group
		m.send(syscall.SIGTERM, Daemons)
	}
	if m.request == syscall.SIGHUP {
		m.send(syscall.SIGTERM, Nohup)
	} else {
		m.send(syscall.SIGTERM, Background)
	}
}

func (m *Machine) applyLeftovers(now time.Duration) {
	m.exitedOnItsOwn = true
	switch m.Leftovers {
	case LeaveAll:
		m.mustEnd = Nobody
	case WaitForAll:
		m.notice(Waiting)
	case ReportDaemons:
		m.mustEnd = Group
		fallthrough
	case TerminateDaemons:
		m.stage, m.due = finishing, now+m.LeftoverGrace
	}
}

// Step returns the actions that are due at now. remainingProcs is ignored until MainExited has been called.
func (m *Machine) Step(now time.Duration, left Remaining) Step {
	if m.isOver(left) {
		m.step.Sends, m.step.Over = nil, true
		if left.Any && m.mustEnd == Group {
			m.notice(DaemonsLiveOn)
		}
	} else {
		m.applyLease(now)
		m.advance(now, left)
		m.step.Next = m.nextTime()
		m.step.Polls = m.mainExited || m.stage == killing
	}
	step := m.step
	m.step = Step{}
	return step
}

func (m *Machine) isOver(left Remaining) bool {
	return m.mainExited && (m.mustEnd == Nobody || (m.mustEnd == Group && !left.Group) || !left.Any)
}

func (m *Machine) applyLease(now time.Duration) {
	killDue := m.Lease.Kill > 0 && now >= m.Lease.Kill
	termDue := m.Lease.Term > 0 && now >= m.Lease.Term
	if (killDue || termDue) && !m.leaseExpired {
		m.leaseExpired = true
		m.notice(LeaseExpired)
		m.Terminate(now)
	}
	if killDue {
		m.stage = killing
	}
}

func (m *Machine) advance(now time.Duration, left Remaining) {
	onlyDaemons := m.exitedOnItsOwn && !left.Group // daemons are not expected to finish on their own
	switch {
	case m.stage == finishing && (now >= m.due || onlyDaemons):
		m.notice(TerminatingLeftovers)
		if m.exitedOnItsOwn {
			m.terminate(now + m.LeftoverGrace)
		} else {
			m.terminate(now + m.Grace)
		}
	case m.stage == terminating && now >= m.due:
		m.stage = killing
	}
	if m.stage == killing { // repeat SIGKILL on every step, because a process may have forked just before it was killed
		m.send(syscall.SIGKILL, m.mustEnd)
	}
}

func (m *Machine) nextTime() (next time.Duration) {
	if m.stage == killing {
		return 0
	}
	times := []time.Duration{m.due, m.Lease.Kill}
	if !m.leaseExpired {
		times = append(times, m.Lease.Term)
	}
	for _, at := range times {
		if at > 0 && (next == 0 || at < next) {
			next = at
		}
	}
	return next
}

func (m *Machine) send(s syscall.Signal, to Target) {
	m.step.Sends = append(m.step.Sends, Send{Signal: s, To: to})
}

func (m *Machine) notice(n Notice) { m.step.Notices = append(m.step.Notices, n) }
