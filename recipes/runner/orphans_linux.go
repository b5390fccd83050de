package runner

import (
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/procfs"
	"github.com/zooctl/zooctl/internal/sys/sentinel"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// orphanTrackers holds the tracker of each running job. While there is at least one, this program is a child
// subreaper (PR_SET_CHILD_SUBREAPER), so orphaned descendants become its children.
var orphanTrackers struct {
	mu      sync.Mutex
	all     []*orphanTracker
	setByUs bool // this package set the subreaper attribute, and must clear it
}

// orphanTracker identifies a job's processes among the children of this program. They become its children if
// the job has no watchdog or the watchdog was killed.
type orphanTracker struct {
	jobMarker string        // the job's envRun variable as NAME=VALUE
	startedAt time.Duration // when the job was started, on the watchdog.Now clock
	isCheck   bool          // the job is a health check
	// known maps the PID of each identified child to its start time. Children are remembered because a
	// process's environment is unreadable during exec and exit.
	known map[int]time.Duration

	// The following fields are protected by orphanTrackers.mu.
	noWatchdog bool
	group      int
}

// adoptOrphans makes this program the parent of its orphaned descendants until the returned tracker's
// stopTracking method is called. This program can then find them and reap them, which a container's PID 1
// might not do.
func adoptOrphans(mark string, isCheck bool) *orphanTracker {
	a := &orphanTracker{jobMarker: mark, startedAt: watchdog.Now(), isCheck: isCheck, known: map[int]time.Duration{}}

	orphanTrackers.mu.Lock()
	defer orphanTrackers.mu.Unlock()
	if len(orphanTrackers.all) == 0 {
		orphanTrackers.setByUs = !isSubreaper()
		if orphanTrackers.setByUs {
			watchdog.SetSubreaper(true)
			startReaper()
		}
	}
	orphanTrackers.all = append(orphanTrackers.all, a)
	return a
}

func (t *orphanTracker) stopTracking() {
	orphanTrackers.mu.Lock()
	defer orphanTrackers.mu.Unlock()
	orphanTrackers.all = slices.DeleteFunc(orphanTrackers.all, func(other *orphanTracker) bool { return other == t })
	if len(orphanTrackers.all) == 0 && orphanTrackers.setByUs {
		watchdog.SetSubreaper(false)
	}
}

// isSubreaper reports whether this program is a child subreaper.
func isSubreaper() bool {
	var value int32
	_ = unix.Prctl(unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&value)), 0, 0, 0) // fails on a host without subreapers
	return value != 0
}

// forkAsSubreaper is syscall.ForkExec for a child whose orphans this program may have to adopt. Before Linux 4.11, a
// subreaper adopts only from the children that it forked while it had the attribute.
func forkAsSubreaper(path string, argv []string, attr *syscall.ProcAttr) (pid int, err error) {
	orphanTrackers.mu.Lock()
	defer orphanTrackers.mu.Unlock()

	if !isSubreaper() {
		watchdog.SetSubreaper(true)
		defer watchdog.SetSubreaper(false)
	}
	return syscall.ForkExec(path, argv, attr)
}

// setNoWatchdog records that the job has no watchdog. group is the job's initial process group, or 0 if unknown.
func (t *orphanTracker) setNoWatchdog(group int) {
	orphanTrackers.mu.Lock()
	defer orphanTrackers.mu.Unlock()
	t.noWatchdog, t.group = true, group
}

// lacksProcfs reports whether /proc is unusable. In that case only the process group of a job without a
// watchdog can be observed.
func (*orphanTracker) lacksProcfs() bool {
	self, _ := watchdog.Inspect(os.Getpid())
	return self.State == 0
}

// awaitProcessExit waits up to a second for a killed process to exit, so that its children have been reparented.
func awaitProcessExit(pid int) {
	for end := time.Now().Add(time.Second); pid > 0 && time.Now().Before(end); time.Sleep(time.Millisecond) {
		if p, exists := watchdog.Inspect(pid); !exists || p.State == 'Z' {
			return
		}
	}
}

// children returns the children of this program that belong to the job.
func (t *orphanTracker) children() []int { return t.childrenFrom(listChildren) }

func listChildren() []int {
	ownChildren.forking.Lock() // wait until concurrent startChild calls have registered their children
	defer ownChildren.forking.Unlock()
	return watchdog.Children(os.Getpid())
}

// maxListings limits how often childrenFrom lists the children, because other jobs may exit continuously.
const maxListings = 4

// childrenFrom calls list, and returns the processes that belong to the job. If one has been reaped in the meantime,
// it calls list again: this program has adopted the children of that process, and they would miss their signal.
func (t *orphanTracker) childrenFrom(list func() []int) (children []int) {
	for range maxListings {
		children = list()

		orphanTrackers.mu.Lock()
		group := t.group
		alone := t.ownsUnknownOrphans()
		orphanTrackers.mu.Unlock()

		outdated := false
		children = slices.DeleteFunc(children, func(pid int) bool {
			p, exists := watchdog.Inspect(pid)
			outdated = outdated || !exists
			if !exists || !t.belongsToJob(p, group, alone) {
				delete(t.known, pid)
				return true
			}
			t.known[pid] = p.Began
			return false
		})
		if !outdated {
			break
		}
	}
	return children
}

// ownsUnknownOrphans reports whether an orphan without a known group or marker belongs to the job. That requires that
// every other job has a watchdog. A health check neither owns such orphans nor competes for them: it would kill a
// job's daemon, or hide the daemon until the lock is released. The caller must hold orphanTrackers.mu.
func (t *orphanTracker) ownsUnknownOrphans() bool {
	isRival := func(other *orphanTracker) bool { return other != t && other.noWatchdog && !other.isCheck }
	return !t.isCheck && !slices.ContainsFunc(orphanTrackers.all, isRival)
}

// belongsToJob reports whether child p belongs to the job whose initial process group is group. An orphan
// that cannot be identified by its group or its envRun marker counts only if alone is set; see
// ownsUnknownOrphans.
func (t *orphanTracker) belongsToJob(p watchdog.Process, group int, alone bool) bool {
	switch began, known := t.known[p.PID]; {
	case p.PID == group, p.Group == group, known && began == p.Began:
		return true
	case isOwnChild(p.PID), p.Group == syscall.Getpgrp(), p.Began > 0 && p.Began+watchdog.ClockTick < t.startedAt:
		return false
	}

	inherited := envRun + "=" + os.Getenv(envRun)
	for _, v := range procfs.Environ(p.PID) {
		if strings.HasPrefix(v, envRun+"=") && v != inherited {
			return strings.HasPrefix(v, t.jobMarker)
		}
	}
	return alone && !hasPidfd(p.PID)
}

// ReapOrphans starts reaping children that this program did not start. It inherits such children when it is a
// container's PID 1.
func ReapOrphans() { startReaper() }

// reapDelay lets one round reap many orphans, after other goroutines have reaped their own children.
const reapDelay = 20 * time.Millisecond

// startReaper starts the goroutine that reaps adopted orphans. The goroutine never exits, because an adopted
// daemon remains a child of this program after its job is over.
var startReaper = sync.OnceFunc(func() {
	time.AfterFunc(reapDelay, func() {
		died := make(chan os.Signal, 1)
		signal.Notify(died, syscall.SIGCHLD)
		for {
			if reapOrphans() {
				<-died
			}
			time.Sleep(reapDelay)
		}
	})
})

// ownChildren holds the PIDs of the processes started through startChild: watchdogs, and the main processes
// of jobs without a watchdog. The orphan reaper skips them.
var ownChildren struct {
	forking sync.RWMutex // read-locked from a fork until its process is in pids
	pids    sync.Map
}

// startChild calls start and hides the new process from the reaper until forgetChild is called.
func startChild(start func() (pid int, err error)) (int, error) {
	ownChildren.forking.RLock()
	defer ownChildren.forking.RUnlock()
	pid, err := start()
	if err == nil {
		ownChildren.pids.Store(pid, true)
	}
	return pid, err
}

func forgetChild(pid int) { ownChildren.pids.Delete(pid) }

// isOwnChild reports whether a child was started by startChild or is a signal sentinel.
func isOwnChild(pid int) bool {
	if _, ok := ownChildren.pids.Load(pid); ok || sentinel.IsSentinel(pid) {
		return true
	}
	ownChildren.forking.Lock()
	defer ownChildren.forking.Unlock()
	_, ok := ownChildren.pids.Load(pid)
	return ok
}

// reapOrphans reaps the dead children that this program has not started itself. It returns false if
// some may be left.
func reapOrphans() bool {
	pid := peekZombie(unix.P_ALL, 0)
	for pid > 0 && reapIfOrphan(pid) {
		pid = peekZombie(unix.P_ALL, 0)
	}
	if pid == 0 {
		return true
	}

	// The zombie is not an orphan, and waitid keeps reporting it instead of the others. Give the goroutine
	// that started it time to reap it. If it is still there afterwards, check each child individually.
	time.Sleep(reapDelay)
	if peekZombie(unix.P_PID, pid) == 0 {
		return false
	}

	for _, other := range watchdog.Children(os.Getpid()) {
		if peekZombie(unix.P_PID, other) > 0 {
			reapIfOrphan(other)
		}
	}
	return true
}

// reapIfOrphan reaps a dead child if it is an orphan, and reports whether it was.
func reapIfOrphan(pid int) bool {
	group, err := syscall.Getpgid(pid)
	inOwnGroup := group == syscall.Getpgrp() && group != 0 // every group outside this PID namespace is reported as 0
	if isOwnChild(pid) || err != nil || inOwnGroup || hasPidfd(pid) {
		return false
	}
	_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil) // the job's supervisor may have reaped it first
	return true
}

// hasPidfd reports whether this program has a pidfd for the process. Since Linux 5.4 every os.Process holds
// one, so it indicates that other code in this program will wait for the process.
func hasPidfd(pid int) bool {
	files, _ := os.ReadDir("/proc/self/fdinfo") // on an error it returns the names so far
	for _, f := range files {
		info, _ := os.ReadFile("/proc/self/fdinfo/" + f.Name()) // it may be closed by now
		if strings.Contains(string(info), "\nPid:\t"+strconv.Itoa(pid)+"\n") {
			return true
		}
	}
	return false
}

// peekZombie returns the PID of an exited child without reaping it, or 0. The arguments are those of
// waitid(2).
func peekZombie(idType, id int) int {
	var info struct { // siginfo_t; package unix hides the process id
		_   [3]int32
		_   [0]uintptr
		pid int32
		_   [unsafe.Sizeof(unix.Siginfo{})]byte
	}
	if unix.Waitid(idType, id, (*unix.Siginfo)(unsafe.Pointer(&info)), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) != nil {
		return 0
	}
	return int(info.pid)
}
