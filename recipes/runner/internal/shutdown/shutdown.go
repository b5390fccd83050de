//go:build unix

package shutdown

import (
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/zk/leasetime"
)

// reloadTime is how long a command must survive SIGHUP for that to count as a reload.
const reloadTime = time.Second

// Leftovers selects what happens to processes that outlive a command that has ended by itself.
type Leftovers int

// The choices, in the order of runner.Survivors.
const (
	NameDaemons Leftovers = iota
	WaitForAll
	EndDaemons
	LeaveAll
)

// Rules are the settings of a job.
type Rules struct {
	Grace         time.Duration
	LeftoverGrace time.Duration // takes the place of Grace in rule 4
	Leftovers     Leftovers
}

// Lease has the times at which a job is ended unless its holder confirms the lease again.
type Lease struct{ Term, Kill time.Duration }

// Target selects processes of a job.
type Target int

// The targets.
const (
	Nobody     Target = iota
	Group             // those in the process group of the command
	Daemons           // all others
	Background        // those that ignore the keyboard's signals, as a script's "step &" does
	Nohup             // those that ignore SIGHUP
	Everyone
)

// Send is a signal to send. SIGTERM is for those processes of the target that have not had it yet.
type Send struct {
	Signal syscall.Signal
	To     Target
	// Final marks the SIGTERM that SIGKILL will follow. The jobs of a nested zooctl must have it too, even
	// if that one is a worker, which would let them finish.
	Final bool
}

// Notice is a decision that the holder must hear of.
type Notice int

// The notices.
const (
	LeaseRanOut     Notice = iota + 1 // the job is ended because no new times came
	Interrupted                       // SIGHUP has ended the command, so it was no reload
	KilledOnRequest                   // by a second signal
	EndingLeftovers                   // processes have outlived the command, and are ended
	Waiting                           // the same, and they may take their time
	DaemonsLiveOn
)

// Left says which processes still run after the first one has ended.
type Left struct {
	Group bool // some in the command's group
	Any   bool
}

// Step is what to do now.
type Step struct {
	Sends   []Send
	Notices []Notice
	Over    bool          // the lock may be freed
	Next    time.Duration // the time of the next step, unless something happens before
	Polls   bool          // the next step depends on processes whose end or change of group may cause no event
}

// stage never decreases.
type stage int

const (
	running     stage = iota // no time is set
	finishing                // the first process has ended; the rest get SIGTERM at due
	terminating              // SIGKILL follows at due
	killing
)

// Machine is the state of one job.
type Machine struct {
	Rules
	Lease Lease

	stage      stage
	due        time.Duration
	mustEnd    Target // Everyone, until the command ends by itself
	byItself   bool   // rule 4 applies
	firstEnded bool
	ranOut     bool

	request   syscall.Signal                   // that asks the job to end; SIGTERM if that was among several
	forwarded map[syscall.Signal]time.Duration // when each was last passed on
	stopAsked time.Duration                    // the time of the first SIGTERM or SIGINT

	step Step // collects until the next call of Step
}

// New returns the machine of a job that has just started.
func New(rules Rules, lease Lease) *Machine {
	return &Machine{Rules: rules, Lease: lease, mustEnd: Everyone, forwarded: map[syscall.Signal]time.Duration{}}
}

// AsksToEnd reports whether s asks a program to end.
func AsksToEnd(s syscall.Signal) bool {
	return s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGHUP || s == syscall.SIGQUIT
}

// End ends the job by rule 2, whatever the reason.
func (m *Machine) End(now time.Duration) {
	if m.stage >= terminating && m.mustEnd == Everyone {
		return
	}
	m.mustEnd, m.byItself = Everyone, false
	m.terminate(now + m.Grace)
}

func (m *Machine) terminate(killAt time.Duration) {
	m.stage, m.due = terminating, killAt
	m.step.Sends = append(m.step.Sends, Send{Signal: syscall.SIGTERM, To: m.mustEnd, Final: true})
}

// EnclosingJobEnds sends SIGTERM because a job around this one is ended. That one keeps the time.
func (m *Machine) EnclosingJobEnds() {
	m.request = syscall.SIGTERM
	m.step.Sends = append(m.step.Sends, Send{Signal: syscall.SIGTERM, To: Everyone, Final: true})
}

// Signal handles a signal that the holder has received, by rule 3.
func (m *Machine) Signal(now time.Duration, s syscall.Signal) {
	if !AsksToEnd(s) {
		m.send(s, targetOf(s))
		return
	}
	if m.forwardedWithin(now, s, leasetime.SameRequest) {
		return
	}
	m.forwarded[s] = now
	stops := s == syscall.SIGTERM || s == syscall.SIGINT
	if stops && m.stopAsked == 0 {
		m.stopAsked = now
	}
	switch {
	case stops && now-m.stopAsked >= leasetime.SameRequest:
		m.notice(KilledOnRequest)
		m.stage, m.mustEnd = killing, Everyone
	case m.firstEnded, m.stage >= terminating && s == syscall.SIGTERM:
		m.End(now)
	default:
		m.send(s, targetOf(s))
		if s != syscall.SIGHUP && m.request != syscall.SIGTERM {
			m.request = s
		}
	}
}

// targetOf keeps daemons from signals that mean something only to the command: they would die of a reload.
func targetOf(s syscall.Signal) Target {
	if s == syscall.SIGHUP || (!AsksToEnd(s) && s != syscall.SIGSTOP && s != syscall.SIGCONT) {
		return Group
	}
	return Everyone
}

func (m *Machine) forwardedWithin(now time.Duration, s syscall.Signal, span time.Duration) bool {
	at, ok := m.forwarded[s]
	return ok && now-at < span
}

// FirstEnded handles the end of the first process. diedOf is the signal that killed it, or 0.
func (m *Machine) FirstEnded(now time.Duration, diedOf syscall.Signal) {
	m.firstEnded = true
	if m.request == 0 && (diedOf == syscall.SIGHUP || m.forwardedWithin(now, syscall.SIGHUP, reloadTime)) {
		m.request = syscall.SIGHUP
		m.notice(Interrupted)
	}
	if m.request == 0 && (diedOf == syscall.SIGINT || diedOf == syscall.SIGQUIT) {
		m.request, m.stopAsked = diedOf, now
	}
	switch {
	case m.stage >= terminating:
	case m.request == syscall.SIGTERM: // another SIGTERM would hit the steps of a clean-up
		m.stage, m.due = terminating, now+m.Grace
	case m.request != 0:
		m.stage, m.due = finishing, now+m.Grace
		m.terminateUnreached()
	default:
		m.applyLeftovers(now)
	}
}

// HasFirstEnded reports whether FirstEnded was called.
func (m *Machine) HasFirstEnded() bool { return m.firstEnded }

// terminateUnreached spares processes that may be cleaning up after the request, and ends those that it has missed.
func (m *Machine) terminateUnreached() {
	if _, ok := m.forwarded[m.request]; !ok || m.request == syscall.SIGHUP { // a terminal, too, signals only the group
		m.send(syscall.SIGTERM, Daemons)
	}
	if m.request == syscall.SIGHUP {
		m.send(syscall.SIGTERM, Nohup)
	} else {
		m.send(syscall.SIGTERM, Background)
	}
}

func (m *Machine) applyLeftovers(now time.Duration) {
	m.byItself = true
	switch m.Leftovers {
	case LeaveAll:
		m.mustEnd = Nobody
	case WaitForAll:
		m.notice(Waiting)
	case NameDaemons:
		m.mustEnd = Group
		fallthrough
	case EndDaemons:
		m.stage, m.due = finishing, now+m.LeftoverGrace
	}
}

// Step returns what is due. left counts only after FirstEnded.
func (m *Machine) Step(now time.Duration, left Left) Step {
	if m.isOver(left) {
		m.step.Sends, m.step.Over = nil, true
		if left.Any && m.mustEnd == Group {
			m.notice(DaemonsLiveOn)
		}
	} else {
		m.applyLease(now)
		m.advance(now, left)
		m.step.Next = m.nextTime()
		m.step.Polls = m.firstEnded || m.stage == killing
	}
	step := m.step
	m.step = Step{}
	return step
}

func (m *Machine) isOver(left Left) bool {
	return m.firstEnded && (m.mustEnd == Nobody || (m.mustEnd == Group && !left.Group) || !left.Any)
}

func (m *Machine) applyLease(now time.Duration) {
	killDue := m.Lease.Kill > 0 && now >= m.Lease.Kill
	termDue := m.Lease.Term > 0 && now >= m.Lease.Term
	if (killDue || termDue) && !m.ranOut {
		m.ranOut = true
		m.notice(LeaseRanOut)
		m.End(now)
	}
	if killDue {
		m.stage = killing
	}
}

func (m *Machine) advance(now time.Duration, left Left) {
	onlyDaemons := m.byItself && !left.Group // which have nothing to finish
	switch {
	case m.stage == finishing && (now >= m.due || onlyDaemons):
		m.notice(EndingLeftovers)
		if m.byItself {
			m.terminate(now + m.LeftoverGrace)
		} else {
			m.terminate(now + m.Grace)
		}
	case m.stage == terminating && now >= m.due:
		m.stage = killing
	}
	if m.stage == killing { // in every step, since a process may have forked just before
		m.send(syscall.SIGKILL, m.mustEnd)
	}
}

func (m *Machine) nextTime() (next time.Duration) {
	if m.stage == killing {
		return 0
	}
	times := []time.Duration{m.due, m.Lease.Kill}
	if !m.ranOut {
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
