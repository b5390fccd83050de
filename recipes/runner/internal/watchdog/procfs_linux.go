package watchdog

import (
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/procfs"
	"github.com/zooctl/zooctl/internal/sys/sentinel"
)

// ClockTick is the unit of times in /proc.
const ClockTick = 10 * time.Millisecond

// members returns the processes of the job, parents before their children.
func (t *processTree) members() (all []Process) {
	type found struct {
		pid    int
		nested bool
	}
	children := childLister()
	seen := map[int]bool{}

	// A process whose parent exits during the walk is reparented and becomes a root, so the roots are read
	// again. The passes are limited because a job may do that continuously.
	for range 4 {
		var queue []found
		for _, pid := range slices.Concat(t.rootPIDs(children), t.fallbackRoots()) {
			queue = append(queue, found{pid: pid})
		}

		before := len(seen)
		for ; len(queue) > 0; queue = queue[1:] {
			next := queue[0]
			if seen[next.pid] {
				continue
			}
			seen[next.pid] = true

			p, exists := Inspect(next.pid)
			if !exists {
				continue
			}
			p.nested, p.helper = next.nested, helperKindOf(p)
			all = append(all, p)
			for _, pid := range children(p.PID) {
				queue = append(queue, found{pid, p.nested || p.helper == nestedWatchdog})
			}
		}
		if len(seen) == before {
			break
		}
	}

	if !walkFindsAll() {
		all = t.addHiddenGroups(all)
	}
	return all
}

// walkFindsAll reports whether walking down from a job's parent finds all of the job's processes. Without subreapers,
// orphans leave the tree. Without "children" files, the walk misses the processes that /proc hides.
func walkFindsAll() bool { return adoptsOrphans() && procfs.IsAvailable() && hasChildrenFiles() }

// fallbackRoots returns the processes that the walk may miss on this host: the main process and the members of the
// command's process groups. The members are listed because kill(2) cannot tell a group of zombies from a running one.
func (t *processTree) fallbackRoots() (pids []int) {
	if walkFindsAll() || !procfs.IsAvailable() {
		return nil
	}
	if t.mainStatus == nil {
		pids = append(pids, t.mainPID)
	}

	groups := t.liveGroups()
	if len(groups) == 0 {
		return pids
	}
	isMember := func(pid int) bool {
		group, err := syscall.Getpgid(pid)
		return err == nil && slices.Contains(groups, group)
	}

	for _, pid := range numericEntries("/proc") {
		if !isMember(pid) {
			continue
		}

		// A visible process can reveal a hidden parent.
		if p, _ := Inspect(pid); p.Parent > 0 && isMember(p.Parent) {
			pids = append(pids, p.Parent)
		}
		pids = append(pids, pid)
	}
	return pids
}

// addHiddenGroups appends a pseudo-process for each of the command's process groups that exists although none of its
// members is listed. The zombies that the job's parent will reap, such as the group's leader, do not count as members.
func (t *processTree) addHiddenGroups(listed []Process) []Process {
	parent := t.parentPID()
	for _, id := range t.liveGroups() {
		isMember := func(p Process) bool { return p.Group == id && !(p.isZombie && p.Parent == parent) }
		if !slices.ContainsFunc(listed, isMember) {
			listed = append(listed, groupAsProcess(id))
		}
	}
	return listed
}

func (t *processTree) rootPIDs(children func(int) []int) []int {
	if t.roots != nil {
		return t.roots()
	}
	return children(t.parentPID())
}

// holderVariable is the environment entry that marks the background process of 'lock hold'. It must not
// change, because a job may run the last release of zooctl, which sets the same entry.
const holderVariable = "ZOOCTL_CHILD=background"

func helperKindOf(p Process) helperKind {
	switch {
	case p.PID != p.Group: // watchdogs and 'lock hold' processes are always process group leaders
		return noHelper
	case IsWatchdog(p):
		return nestedWatchdog
	case slices.Contains(procfs.Environ(p.PID), holderVariable):
		return lockHolder
	}
	return noHelper
}

// IsWatchdog reports whether p is a watchdog, or a fork of one that has not called exec.
func IsWatchdog(p Process) bool {
	line := procfs.Read(p.PID, "cmdline")
	if len(line) == 0 { // cmdline is empty while a process exits
		return p.Name == processName
	}
	words := procfs.Split(line, 0)
	return len(words) == 3 && words[0]+" "+words[1]+" " == titlePrefix
}

func isShellSentinel(pid int) bool {
	return sentinel.IsShell(procfs.Split(procfs.Read(pid, "cmdline"), 0))
}

// Children returns the children of a process, including zombies.
func Children(pid int) []int { return childLister()(pid) }

var hasChildrenFiles = sync.OnceValue(func() bool { return syscall.Access("/proc/thread-self/children", 0) == nil })

// childLister returns a function that lists a process's children. If the kernel has no "children" files in
// /proc, the function uses a snapshot of all processes taken now.
func childLister() func(pid int) []int {
	if hasChildrenFiles() {
		return readChildrenFiles
	}
	return snapshotChildren()
}

func readChildrenFiles(pid int) (children []int) {
	for _, thread := range numericEntries(procfs.Path(pid, "task")) {
		children = append(children, parseInts(procfs.Split(procfs.Read(pid, "task/"+strconv.Itoa(thread)+"/children"), ' '))...)
	}
	return children
}

func snapshotChildren() func(pid int) []int {
	children := map[int][]int{}
	for _, pid := range numericEntries("/proc") {
		if stat, ok := procfs.ReadStat(pid); ok {
			children[stat.Parent] = append(children[stat.Parent], pid)
		}
	}
	return func(pid int) []int { return children[pid] }
}

// Inspect returns the state of a process. If /proc hides the process, as it may for other users, only the PID
// and the process group are known.
func Inspect(pid int) (p Process, exists bool) {
	if stat, ok := procfs.ReadStat(pid); ok {
		return newProcess(pid, stat), true
	}
	group, err := syscall.Getpgid(pid)
	return Process{PID: pid, Group: group, Name: "hidden process"}, err == nil
}

// StopsOnTTYAccess reports whether a process is certain to stop when its process group uses the terminal from
// the background. A process that waits in vfork, in state D, cannot stop.
func StopsOnTTYAccess(pid int) bool {
	stat, ok := procfs.ReadStat(pid)
	return ok && !handlesStops(stat) && stat.State != 'D'
}

// handlesStops reports whether a process blocks, ignores or catches SIGTTIN or SIGTTOU.
func handlesStops(stat procfs.Stat) bool {
	const stops = 1<<(syscall.SIGTTIN-1) | 1<<(syscall.SIGTTOU-1)
	return (stat.Blocked|stat.Ignored|stat.Caught)&stops != 0
}

func newProcess(pid int, stat procfs.Stat) Process {
	return Process{
		PID:            pid,
		Parent:         stat.Parent,
		Group:          stat.Group,
		Name:           stat.Name,
		State:          stat.State,
		Began:          time.Duration(stat.StartTime) * ClockTick,
		ignoredSignals: stat.Ignored,
		isZombie:       stat.IsZombie(),
		isFork:         stat.IsFork,
		stack:          stat.Stack,
	}
}

// isInOwnUnit reports whether a process is in this process's systemd unit, and so is signalled when the unit
// stops. 'su -' and 'systemd-run --scope' move a job to another unit.
func isInOwnUnit(pid int) bool {
	return isWithinCgroups(procfs.Read(pid, "cgroup"), procfs.Read(os.Getpid(), "cgroup"))
}

// isWithinCgroups compares two /proc/PID/cgroup files. It reports whether, for every cgroup in outer, inner
// lists the same cgroup or a descendant.
func isWithinCgroups(inner, outer []byte) bool {
	groups := procfs.Split(inner, '\n')
	for _, top := range procfs.Split(outer, '\n') {
		if top[len(top)-1] != '/' {
			top += "/"
		}
		if !slices.ContainsFunc(groups, func(group string) bool { return (group + "/")[:min(len(top), len(group)+1)] == top }) {
			return false
		}
	}
	return true
}

// numericEntries returns the numeric entry names of a directory.
func numericEntries(path string) []int {
	dir, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1) // on an error it returns the names so far
	return parseInts(names)
}

func parseInts(words []string) (all []int) {
	for _, word := range words {
		if n, err := strconv.Atoi(word); err == nil {
			all = append(all, n)
		}
	}
	return all
}
