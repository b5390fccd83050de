//go:build unix

package watchdog

import (
	"errors"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
)

// Process is what the system tells about a process.
type Process struct {
	PID, Parent, Group int
	Name               string
	State              byte          // as ps shows it; 0 if the process is hidden
	Began              time.Duration // by Now, rounded down to a ClockTick

	ignored uint64 // a bit for each signal
	ended   bool   // a zombie without threads
	helper  helper
	nested  bool // below the guard of another zooctl
}

// helper is a process of another zooctl that the job runs. It must outlive the job to free that one's locks,
// and then ends by itself. So it gets no signal, and is not waited for.
type helper int

const (
	noHelper helper = iota
	nestedGuard
	scriptHolder // the background process of 'lock hold' and its like
)

// enclosingEnd tells a nested guard that the job around it is ended. The guards of releases ignore it.
const enclosingEnd = syscall.SIGALRM

// identity stays unique when the system gives a process id out again.
type identity struct {
	pid   int
	began time.Duration
}

func (p Process) identity() identity { return identity{p.PID, p.Began} }

func (p Process) ignores(s syscall.Signal) bool { return p.ignored&(1<<(s-1)) != 0 }

func (p Process) label() string { return p.Name + " (" + strconv.Itoa(max(p.PID, -p.PID)) + ")" }

// family is the processes of a job.
type family struct {
	first, group int
	unreported   []int               // groups that stand for an unknown one
	roots        func() []int        // nil in a guard, where all children of the job's parent belong to it
	keeper       *keeper             // the parent of the job, or nil for this process
	status       *syscall.WaitStatus // of the first process, once it has ended
	leader       int                 // the dead leader of group, while it is not reaped
	childless    bool                // the job's subreaper has no child left

	witness     *Witness
	wantWitness bool
	terminal    bool             // the job has one
	env         []string         // for witnesses
	seen        []syscall.Signal // by the witness, or as stops of the first process; the supervisor empties it

	terminated, refused map[identity]bool
	hasSigterm          bool // the processes of this unit have got the next SIGTERM already, from somebody else
}

// event is a message of a keeper: the answer to an order, or a change of its children.
type event struct {
	errno        syscall.Errno // of the start
	first, group int32
	status       syscall.WaitStatus // of the first process, if it has changed
	changed      bool
	childless    bool
}

// reap collects the children of this process that have stopped or ended.
func (f *family) reap() {
	if f.witness != nil {
		f.recordWitness(f.witness.next(syscall.WNOHANG))
	}
	for _, target := range f.reapable() {
		for {
			var status syscall.WaitStatus
			pid, err := syscall.Wait4(target, &status, syscall.WNOHANG|syscall.WUNTRACED, nil)
			if err == syscall.EINTR {
				continue
			}
			if err != nil && f.status == nil { // another part of the program has reaped it
				pid, status = f.first, syscall.WaitStatus(0xff<<8)
			}
			if pid == f.first {
				f.recordFirst(status)
			} else if f.witness != nil && pid == f.witness.PID {
				f.recordWitness(f.witness.interpret(status))
			}
			if pid <= 0 || err != nil {
				f.childless = adoptsOrphans && target == anyChild && err == syscall.ECHILD
				break
			}
		}
	}
}

func (f *family) recordFirst(status syscall.WaitStatus) {
	switch by, stopped := stoppedBy(status); {
	case f.status != nil:
	case stopped:
		f.seen = append(f.seen, by)
	default:
		f.status = &status
		f.reapLeader()
	}
}

// stoppedBy returns the signal that has stopped a process. On macOS, status.Stopped is false for SIGSTOP.
func stoppedBy(status syscall.WaitStatus) (s syscall.Signal, stopped bool) {
	return syscall.Signal(status >> 8 & 0xff), status&0xff == 0x7f
}

func (f *family) recordWitness(s syscall.Signal, ended bool) {
	if s != 0 {
		f.seen = append(f.seen, s)
	}
	if ended {
		// One that fails by itself, or is ended with the job, would be started again and again.
		failed := s == 0 && !f.witness.dismissed
		f.wantWitness = f.wantWitness && !failed && s != syscall.SIGTERM && s != syscall.SIGKILL
		f.witness = nil
	}
}

// witnessGroup returns the present process group of the first process, if a terminal may signal that. Otherwise the job
// has its group to itself: it may wait until it is alone there, and its 'kill 0' is no stop of a unit.
func (f *family) witnessGroup() int {
	if !f.terminal {
		return ownSession
	}
	if group, err := syscall.Getpgid(f.first); err == nil && f.first > 0 {
		return group
	}
	return f.group
}

// isWitnessDone reports whether the witness has no more to show. The keys of a terminal matter only to the first
// process. The stop of a unit may end that one before it reaches the witness and the others.
func (f *family) isWitnessDone() bool {
	if f.status == nil {
		return f.witness.Group != f.witnessGroup()
	}
	return f.terminal || len(f.living(shutdown.Everyone)) == 0
}

// awaitsWitness reports whether the witness has been dismissed, and has not ended yet.
func (f *family) awaitsWitness() bool { return f.witness != nil && f.witness.dismissed }

// maintainWitness keeps a witness in its group. A job runs without one too.
func (f *family) maintainWitness() {
	switch {
	case f.witness != nil && f.isWitnessDone():
		f.witness.dismiss()
	case f.witness == nil && f.status == nil && f.wantWitness:
		group := f.witnessGroup()
		w, err := StartWitness(group, f.env)
		if errors.Is(err, syscall.EPERM) { // the command has a session of its own, which a stop of its unit still reaches
			w, err = StartWitness(ownSession, f.env)
		}
		if f.wantWitness = err == nil; f.wantWitness {
			f.witness, w.Group = w, group
		}
	}
}

func (f *family) killWitness() {
	if f.witness != nil {
		_ = syscall.Kill(f.witness.PID, syscall.SIGKILL) // it is a child
		f.witness.Finish()
		f.witness = nil
	}
}

// anyChild is the id by which wait4 takes every child.
const anyChild = -1

// reapable returns the children to wait for. Outside a guard, other parts of the program have children too.
func (f *family) reapable() []int {
	switch {
	case f.keeper != nil:
		return nil
	case f.roots == nil:
		return []int{anyChild}
	case f.status == nil:
		return []int{f.first}
	}
	return f.roots()
}

func (f *family) reapLeader() {
	if f.leader > 0 {
		reapClone(f.leader)
		f.leader = 0
	}
}

// inGroup reports whether p is in the command's group. A command such as timeout or setsid makes one of its own.
func (f *family) inGroup(p Process) bool {
	return p.Group == f.group || p.Group == f.first || slices.Contains(f.unreported, p.Group)
}

// left says what still runs after the first process. A walk can miss a process that forks meanwhile,
// so the kernel's own word counts wherever it has one.
func (f *family) left() shutdown.Left {
	if f.status == nil || f.awaitsWitness() {
		return shutdown.Left{Group: true, Any: true}
	}
	if f.childless {
		return shutdown.Left{}
	}
	var left shutdown.Left
	var zombies, helpers bool
	for _, p := range f.processes() {
		switch {
		case p.helper != noHelper:
			helpers = true
		case p.ended && p.Parent != f.parent(): // a child counts until it is reaped
			zombies = zombies || f.inGroup(p)
		default:
			left.Any = true
			left.Group = left.Group || f.inGroup(p)
		}
	}
	if !zombies && len(f.liveGroups()) > 0 {
		left.Group = true
	}
	hasChild := adoptsOrphans && f.roots == nil
	left.Any = left.Any || left.Group || (hasChild && !helpers)
	return left
}

// parent returns the process that reaps the job.
func (f *family) parent() int {
	if f.keeper != nil {
		return f.keeper.pid
	}
	return os.Getpid()
}

// liveGroups returns those of the command's groups that have a process. Their leaders are gone when the
// first process is, so a process with such an id is a stranger that has got it since.
func (f *family) liveGroups() []int {
	return slices.DeleteFunc([]int{f.group, f.first}, func(id int) bool {
		return !groupExists(id) || (adoptsOrphans && f.status != nil && syscall.Kill(id, 0) != syscall.ESRCH)
	})
}

func groupExists(id int) bool { return id > 1 && syscall.Kill(-id, 0) != syscall.ESRCH }

// processes returns the members, without a witness that has outlived the first process: it is no leftover.
func (f *family) processes() []Process {
	return slices.DeleteFunc(f.members(), func(p Process) bool { return f.status != nil && f.witness != nil && p.PID == f.witness.PID })
}

// living returns the processes of a target, parents before their children.
func (f *family) living(to shutdown.Target) []Process {
	return slices.DeleteFunc(f.processes(), func(p Process) bool { return p.ended || p.helper != noHelper || !f.selects(to, p) })
}

func (f *family) selects(to shutdown.Target, p Process) bool {
	switch to {
	case shutdown.Group:
		return f.inGroup(p)
	case shutdown.Daemons:
		return !f.inGroup(p)
	case shutdown.Background:
		return p.ignores(syscall.SIGINT) && p.ignores(syscall.SIGQUIT)
	case shutdown.Nohup:
		return p.ignores(syscall.SIGHUP)
	}
	return to == shutdown.Everyone
}

func (f *family) names(to shutdown.Target) (names []string) {
	for _, p := range f.living(to) {
		names = append(names, p.label())
	}
	return names
}

// signal sends a signal, and returns the processes that have refused one for the first time. Where it
// can, it signals a whole group: that also reaches a child that is being forked, and no script sees its
// step end before it has the signal itself.
func (f *family) signal(send shutdown.Send) (refused []string) {
	if f.terminated == nil {
		f.terminated, f.refused = map[identity]bool{}, map[identity]bool{}
	}
	members := f.processes()
	if send.Signal == syscall.SIGTERM && f.hasSigterm {
		for _, p := range members {
			f.terminated[p.identity()] = f.terminated[p.identity()] || isInOwnUnit(p.PID)
		}
	}
	targets, wholeGroups := f.targets(send, members)
	for _, p := range targets {
		if isFatal(send.Signal) && !f.refused[p.identity()] && refusesSignals(p.PID) {
			f.refused[p.identity()] = true
			refused = append(refused, p.label())
		}
	}
	signalled := map[int]bool{}
	for _, p := range targets {
		pid := p.PID
		if group, err := syscall.Getpgid(pid); wholeGroups[p.Group] && (err != nil || group == p.Group) {
			pid = -p.Group
		}
		if !signalled[pid] {
			signalled[pid] = true
			deliver(pid, send.Signal)
		}
	}
	for _, p := range members {
		if p.helper == nestedGuard && !p.nested && send.Final && send.To == shutdown.Everyone && !f.hasSigterm {
			_ = syscall.Kill(p.PID, enclosingEnd) // it may have ended
		}
	}
	return refused
}

func isFatal(s syscall.Signal) bool { return s == syscall.SIGKILL || shutdown.AsksToEnd(s) }

// targets returns the processes that are to get a signal, and the groups that have no others.
func (f *family) targets(send shutdown.Send, members []Process) (targets []Process, wholeGroups map[int]bool) {
	wholeGroups = map[int]bool{f.group: true, f.first: true}
	var spared []int
	passedOn := send.Signal != syscall.SIGKILL && send.Signal != syscall.SIGSTOP && send.Signal != syscall.SIGCONT
	for _, p := range members {
		if p.PID == p.Group {
			wholeGroups[p.Group] = true
		}
		switch {
		case p.ended:
		case p.helper != noHelper, !f.selects(send.To, p), p.nested && passedOn, // by the zooctl that runs it
			send.Signal == syscall.SIGTERM && f.terminated[p.identity()]:
			spared = append(spared, p.Group)
		default:
			targets = append(targets, p)
			f.terminated[p.identity()] = f.terminated[p.identity()] || send.Signal == syscall.SIGTERM
		}
	}
	for _, group := range append(spared, 0) { // 0 is unknown
		delete(wholeGroups, group)
	}
	return targets, wholeGroups
}

// deliver sends s, and SIGCONT after a request to end, which a stopped process would not handle. The
// process may have ended.
func deliver(pid int, s syscall.Signal) {
	_ = syscall.Kill(pid, s)
	if shutdown.AsksToEnd(s) {
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
}

// wholeGroup stands for the processes of a group where they cannot be listed.
func wholeGroup(id int) Process { return Process{PID: -id, Group: id, Name: "process group"} }
