package watchdog

import (
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/procfs"
)

// Steps finds the steps of a script that holds a lock through a background process. A step is a process in the
// script's session that began under the lock. The methods of Steps are safe for concurrent use.
//
// No process of zooctl is an ancestor of the steps, so an orphan cannot be traced to the script by its parent. It is
// recognized by its environment, as a fork of the script, or because an earlier search has found it.
type Steps struct {
	script   Process
	session  int
	isMarked func(env []string) bool
	earlier  map[identity]bool // the session's processes from before the lock

	mu          sync.Mutex
	roles       map[identity]role // the results of earlier searches
	sigtermSent map[identity]bool
	isFrozen    bool
}

// role says what a process is to a script.
type role int

const (
	unrelated role = iota
	step
	nestedJob // a descendant of a nested zooctl's watchdog
	logger    // it reads the script's output, or descends from a process that does
)

// TrackSteps must be called before the script learns that it holds the lock. isMarked reports whether an environment
// is one that the script passes on under the lock.
func TrackSteps(pid int, isMarked func(env []string) bool) *Steps {
	s := &Steps{
		session:     sessionOf(pid),
		isMarked:    isMarked,
		earlier:     map[identity]bool{},
		roles:       map[identity]role{},
		sigtermSent: map[identity]bool{},
	}
	s.script, _ = Inspect(pid)
	for _, p := range s.sessionMembers() {
		s.earlier[p.identity()] = true
	}
	return s
}

// Running reports whether any step is running.
func (s *Steps) Running() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.find()) > 0
}

// OutliveScript reports whether the script has exited and any step is running.
func (s *Steps) OutliveScript() bool {
	p, exists := Inspect(s.script.PID)
	isAlive := exists && p.identity() == s.script.identity() && !p.isZombie
	return !isAlive && s.Running()
}

// Freeze limits later searches to the steps that are running now, and their descendants.
func (s *Steps) Freeze() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.find()
	s.isFrozen = true
}

// Terminate sends SIGTERM to the steps that have not received it yet. It calls first after the search and before the
// first signal. If that function signals the script, the commands that the script's trap starts are spared.
func (s *Steps) Terminate(first func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	steps := slices.DeleteFunc(s.find(), func(p Process) bool { return s.sigtermSent[p.identity()] || p.nested })

	// A nested worker must learn from its sentinel that its jobs are being terminated, before any of them exits. A
	// watchdog's sentinel is spared, or the watchdog would assume that its job has had the signal already.
	var sentinels []int
	for _, p := range steps {
		for _, child := range Children(p.PID) {
			if p.helper != nestedWatchdog && isShellSentinel(child) {
				sentinels = append(sentinels, child)
			}
		}
	}

	first()
	for _, pid := range sentinels {
		deliver(pid, syscall.SIGTERM)
	}
	for _, p := range steps {
		s.sigtermSent[p.identity()] = true
		if p.helper == nestedWatchdog {
			_ = syscall.Kill(p.PID, outerShutdownSignal) // it may have exited
		} else {
			deliver(p.PID, syscall.SIGTERM)
		}
	}
}

// find returns the running steps. Parents precede their children, so that a subshell that is signalled in this order
// does not see its command die and continue with the next one.
func (s *Steps) find() (steps []Process) {
	members := s.sessionMembers()
	outputs := []pipeID{pipeOf(s.script.PID, "fd/1"), pipeOf(s.script.PID, "fd/2")}
	if p, ok := members[s.script.PID]; ok && p.identity() == s.script.identity() {
		s.script = p // exec changes its stack
	}

	visited := map[int]bool{}
	var visit func(p Process) role
	visit = func(p Process) role {
		if visited[p.PID] || s.earlier[p.identity()] {
			return s.roles[p.identity()]
		}
		visited[p.PID] = true

		parent, parentRole := members[p.Parent], unrelated
		if parent.PID > 0 {
			parentRole = visit(parent)
		}

		r := s.roleOf(p, parent, parentRole)
		if stdin := pipeOf(p.PID, "fd/0"); r == step && stdin != (pipeID{}) && slices.Contains(outputs, stdin) {
			r = logger // without it, the script's traps would die of SIGPIPE
		}
		s.roles[p.identity()] = r

		if r == step || r == nestedJob {
			p.nested = r == nestedJob
			p.helper = helperKindOf(p)
			steps = append(steps, p)
		}
		return r
	}

	for _, p := range members {
		visit(p)
	}
	return steps
}

// roleOf returns the role of a process that began under the lock. parent is zero if it is outside the session.
func (s *Steps) roleOf(p, parent Process, parentRole role) role {
	if known := s.roles[p.identity()]; known != unrelated {
		return known
	}

	switch {
	case parentRole == step && helperKindOf(parent) == nestedWatchdog:
		return nestedJob
	case parentRole != unrelated:
		return parentRole
	case s.isFrozen:
		return unrelated
	case parent.identity() == s.script.identity(), s.isOrphanedSubshell(p, parent), s.isMarked(environAfterExec(p.PID)):
		return step
	}
	return unrelated
}

// isOrphanedSubshell reports whether p is a fork of the script that has lost its parent. /proc shows the environment
// with which the script started, so such a process is not marked. If the script is a subshell itself, its forks cannot
// be told from its siblings.
func (s *Steps) isOrphanedSubshell(p, parent Process) bool {
	isForkOfScript := p.isFork && !s.script.isFork && p.stack != 0 && p.stack == s.script.stack
	return isForkOfScript && parent.stack != p.stack
}

// sessionMembers returns the live processes of the script's session by their PID.
func (s *Steps) sessionMembers() map[int]Process {
	members := map[int]Process{}
	if !procfs.IsAvailable() || s.session < 0 {
		return members
	}

	for _, pid := range numericEntries("/proc") {
		if sessionOf(pid) != s.session {
			continue
		}
		if p, exists := Inspect(pid); exists && !p.isZombie {
			members[pid] = p
		}
	}
	return members
}

// maxExecTime limits the wait for a process that is in the middle of an exec call.
const maxExecTime = 50 * time.Millisecond

// environAfterExec is like Environ, but waits while an exec call leaves a process without arguments and environment.
// A command that a script starts in the background on its last line is often in that state when the script exits.
func environAfterExec(pid int) []string {
	for end := Now() + maxExecTime; Now() < end; time.Sleep(time.Millisecond) {
		p, exists := Inspect(pid)
		if !exists || p.isZombie || len(procfs.Read(pid, "cmdline")) > 0 {
			break
		}
	}
	return procfs.Environ(pid)
}

// pipeID identifies a named or unnamed pipe.
type pipeID struct{ device, inode uint64 }

// pipeOf returns the pipe that a descriptor such as "fd/0" of a process refers to, or the zero value.
func pipeOf(pid int, descriptor string) pipeID {
	var info syscall.Stat_t
	if syscall.Stat(procfs.Path(pid, descriptor), &info) != nil || info.Mode&syscall.S_IFMT != syscall.S_IFIFO {
		return pipeID{}
	}
	return pipeID{uint64(info.Dev), info.Ino} //nolint:unconvert // Dev has 32 bits on MIPS
}
