package watchdog

import (
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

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
func walkFindsAll() bool { return adoptsOrphans() && hasProcfs() && hasChildrenFiles() }

// fallbackRoots returns the processes that the walk may miss on this host: the main process and the members of the
// command's process groups. The members are listed because kill(2) cannot tell a group of zombies from a running one.
func (t *processTree) fallbackRoots() (pids []int) {
	if walkFindsAll() || !hasProcfs() {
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
	case slices.Contains(Environ(p.PID), holderVariable):
		return lockHolder
	}
	return noHelper
}

// IsWatchdog reports whether p is a watchdog, or a fork of one that has not called exec.
func IsWatchdog(p Process) bool {
	line := readProc(p.PID, "cmdline")
	if len(line) == 0 { // cmdline is empty while a process exits
		return p.Name == processName
	}
	words := splitFields(line, 0)
	return len(words) == 3 && words[0]+" "+words[1]+" " == titlePrefix
}

func isShellSentinel(pid int) bool { return sentinel.IsShell(splitFields(readProc(pid, "cmdline"), 0)) }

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
	for _, thread := range numericEntries("/proc/" + strconv.Itoa(pid) + "/task") {
		children = append(children, parseInts(splitFields(readProc(pid, "task/"+strconv.Itoa(thread)+"/children"), ' '))...)
	}
	return children
}

func snapshotChildren() func(pid int) []int {
	children := map[int][]int{}
	for _, pid := range numericEntries("/proc") {
		if p, ok := parseStat(readProc(pid, "stat")); ok {
			children[p.Parent] = append(children[p.Parent], pid)
		}
	}
	return func(pid int) []int { return children[pid] }
}

// Inspect returns the state of a process. If /proc hides the process, as it may for other users, only the PID
// and the process group are known.
func Inspect(pid int) (p Process, exists bool) {
	if p, ok := parseStat(readProc(pid, "stat")); ok {
		return p, true
	}
	group, err := syscall.Getpgid(pid)
	return Process{PID: pid, Group: group, Name: "hidden process"}, err == nil
}

// StopsOnTTYAccess reports whether a process is certain to stop when its process group uses the terminal from
// the background. A process that waits in vfork, in state D, cannot stop.
func StopsOnTTYAccess(pid int) bool {
	p, ok := parseStat(readProc(pid, "stat"))
	return ok && !p.handlesStops && p.State != 'D'
}

func parseStat(text []byte) (p Process, ok bool) {
	open, end := -1, -1 // the name is in parentheses, and may itself contain parentheses
	for i, b := range text {
		if b == '(' && open < 0 {
			open = i
		} else if b == ')' {
			end = i
		}
	}
	if open < 1 || end < open {
		return p, false
	}

	const state, parent, group, flags, threads, startTime, stack, blocked, ignored, caught = 0, 1, 2, 6, 17, 19, 25, 29, 30, 31
	fields := splitFields(text[end+1:], ' ')
	if len(fields) <= caught {
		return p, false
	}
	field := func(i int) uint64 {
		// Some fields are -1 while a process is being reaped. They become 0.
		n, _ := strconv.ParseUint(fields[i], 10, 64)
		return n
	}

	p = Process{Name: string(text[open+1 : end]), State: fields[state][0], Parent: int(field(parent)), Group: int(field(group))}
	p.Began, p.ignoredSignals = time.Duration(field(startTime))*ClockTick, field(ignored)
	p.handlesStops = (field(blocked)|field(ignored)|field(caught))&(1<<(syscall.SIGTTIN-1)|1<<(syscall.SIGTTOU-1)) != 0
	p.isZombie = (p.State == 'Z' || p.State == 'X') && field(threads) <= 1 // other threads can outlive the main one

	const forkedWithoutExec = 0x40 // PF_FORKNOEXEC
	p.isFork = field(flags)&forkedWithoutExec != 0
	p.stack = field(stack)

	var err error
	p.PID, err = strconv.Atoi(string(text[:open-1]))
	return p, err == nil
}

// isInOwnUnit reports whether a process is in this process's systemd unit, and so is signalled when the unit
// stops. 'su -' and 'systemd-run --scope' move a job to another unit.
func isInOwnUnit(pid int) bool {
	return isWithinCgroups(readProc(pid, "cgroup"), readProc(os.Getpid(), "cgroup"))
}

// isWithinCgroups compares two /proc/PID/cgroup files. It reports whether, for every cgroup in outer, inner
// lists the same cgroup or a descendant.
func isWithinCgroups(inner, outer []byte) bool {
	groups := splitFields(inner, '\n')
	for _, top := range splitFields(outer, '\n') {
		if top[len(top)-1] != '/' {
			top += "/"
		}
		if !slices.ContainsFunc(groups, func(group string) bool { return (group + "/")[:min(len(top), len(group)+1)] == top }) {
			return false
		}
	}
	return true
}

// Environ returns a process's initial environment, or nil if it cannot be read.
func Environ(pid int) []string { return splitFields(readProc(pid, "environ"), 0) }

// hasProcfs reports whether /proc is mounted and belongs to this program's PID namespace.
var hasProcfs = sync.OnceValue(func() bool {
	self, _ := os.Readlink("/proc/self")
	return self == strconv.Itoa(os.Getpid())
})

// readProc returns the contents of /proc/PID/name, or nil.
func readProc(pid int, name string) []byte {
	if !hasProcfs() {
		return nil
	}
	text, _ := os.ReadFile(procPath(pid, name)) // the process may have exited
	return text
}

func procPath(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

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

// splitFields splits text at separator and drops empty fields. This package cannot import strings or bytes;
// see the package comment.
func splitFields(text []byte, separator byte) (words []string) {
	start := 0
	for i := range len(text) + 1 {
		if i == len(text) || text[i] == separator {
			if i > start {
				words = append(words, string(text[start:i]))
			}
			start = i + 1
		}
	}
	return words
}
