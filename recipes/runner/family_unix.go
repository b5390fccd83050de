//go:build unix

package runner

import (
	"slices"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// family finds the living processes of a command: those of its group, those with its mark in their
// environment, and the children of these.
type family struct {
	group int           // process id of the first process and of its group; 0 before the start
	mark  string        // in the environment of its processes
	began time.Duration // just before the start, by ops.Awake
	known []relative    // found last

	strangers map[int]bool  // the processes of the last scan, except those of the family
	since     time.Duration // when strangers was last empty, by ops.Awake
}

// pidOrderTime is how long all newer processes have higher ids. The kernel assigns ids in order, and
// starts again after some ten thousands.
const pidOrderTime = 10 * time.Second

// scan looks through the processes of the machine, except those that a recent scan has ruled out.
// Loops call living instead.
func (f *family) scan() []relative {
	if ops.Awake()-f.since > pidOrderTime {
		f.strangers, f.since = nil, ops.Awake()
	}
	all := allProcesses()
	f.known = f.among(slices.DeleteFunc(slices.Clone(all), func(pid int) bool { return f.strangers[pid] }))
	f.strangers = make(map[int]bool, len(all))
	for _, pid := range all {
		f.strangers[pid] = f.group > 0 // before that, the first process may have no mark yet
	}
	for _, r := range f.known {
		delete(f.strangers, r.pid)
	}
	return f.known
}

// living returns some of the processes, and none only if all have ended. It scans only after all
// known processes have ended, since they may have started others.
func (f *family) living() []relative {
	pids := make([]int, len(f.known))
	for i, r := range f.known {
		pids[i] = r.pid
	}
	if f.known = f.among(pids); len(f.known) > 0 {
		return f.known
	}
	return f.scan()
}

// signalAll sends s to all processes, except for one.
func (f *family) signalAll(s syscall.Signal, except int) {
	if f.group > 0 && except == 0 {
		signalAwake(-f.group, s)
	}
	for _, r := range f.scan() {
		switch {
		case r.pid == except:
			_ = syscall.Kill(r.pid, syscall.SIGCONT)
		case r.undecided, r.group == f.group && except == 0:
		case r.theirs && s != syscall.SIGKILL: // another zooctl, which the command runs, passes it on
		default:
			signalAwake(r.pid, s)
		}
	}
}

// killRest kills processes that were started around an earlier SIGKILL. It reports whether all have ended.
func (f *family) killRest() bool {
	left := f.living()
	for _, r := range left {
		if r.undecided {
			continue
		}
		if r.group == f.group {
			r.pid = -f.group
		}
		_ = syscall.Kill(r.pid, syscall.SIGKILL) // it may have ended
	}
	return len(left) == 0
}

// signalAwake sends s, and SIGCONT after a request to end, which a stopped process would not handle.
// The process may have ended.
func signalAwake(pid int, s syscall.Signal) {
	_ = syscall.Kill(pid, s)
	if ends(s) {
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
}
