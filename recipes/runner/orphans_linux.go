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

	"github.com/zooctl/zooctl/internal/sys/sentinel"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// adoptions holds the adoption of each running job. While any exists, this program is a child subreaper.
var adoptions struct {
	mu      sync.Mutex
	all     []*adoption
	setByUs bool
}

// adoption identifies a job's processes among the children of this program. They become its children if the
// job has no watchdog or the watchdog was killed.
type adoption struct {
	mark  string        // the job's EnvRun variable as NAME=VALUE
	began time.Duration // on the watchdog.Now clock
	// known maps the PID of each identified child to its start time. Children are remembered because a
	// process's environment is unreadable during exec and exit.
	known map[int]time.Duration

	// These are protected by adoptions.mu.
	noWatchdog bool
	group      int
}

// adoptOrphans makes this program the parent of its orphaned descendants until end is called. That lets it
// find them and reap them, which a container's PID 1 might not do.
func adoptOrphans(mark string) *adoption {
	a := &adoption{mark: mark, began: watchdog.Now(), known: map[int]time.Duration{}}
	adoptions.mu.Lock()
	defer adoptions.mu.Unlock()
	if len(adoptions.all) == 0 {
		var was int32 // the program may have set it itself
		_ = unix.Prctl(unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&was)), 0, 0, 0)
		if adoptions.setByUs = was == 0; adoptions.setByUs {
			_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // supported since Linux 3.4
			startReaper()
		}
	}
	adoptions.all = append(adoptions.all, a)
	return a
}

func (a *adoption) end() {
	adoptions.mu.Lock()
	defer adoptions.mu.Unlock()
	adoptions.all = slices.DeleteFunc(adoptions.all, func(other *adoption) bool { return other == a })
	if len(adoptions.all) == 0 && adoptions.setByUs {
		_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)
	}
}

// begin records that the job has no watchdog. group is the job's initial process group, or 0 if unknown.
func (a *adoption) begin(group int) {
	adoptions.mu.Lock()
	defer adoptions.mu.Unlock()
	a.noWatchdog, a.group = true, group
}

// lacksProcfs reports whether /proc is unusable. In that case only the process group of a job without a
// watchdog can be observed.
func (*adoption) lacksProcfs() bool {
	self, _ := watchdog.Inspect(os.Getpid())
	return self.State == 0
}

// awaitDeath waits up to a second for a killed process to exit, so that its children have been reparented.
func awaitDeath(pid int) {
	for end := time.Now().Add(time.Second); pid > 0 && time.Now().Before(end); time.Sleep(time.Millisecond) {
		if p, exists := watchdog.Inspect(pid); !exists || p.State == 'Z' {
			return
		}
	}
}

// children returns the children of this program that belong to the job.
func (a *adoption) children() []int {
	commands.forking.Lock() // until every new child is known
	children := watchdog.Children(os.Getpid())
	commands.forking.Unlock()
	adoptions.mu.Lock()
	group := a.group
	alone := !slices.ContainsFunc(adoptions.all, func(other *adoption) bool { return other != a && other.noWatchdog })
	adoptions.mu.Unlock()
	return slices.DeleteFunc(children, func(pid int) bool {
		p, exists := watchdog.Inspect(pid)
		if !exists || !a.owns(p, group, alone) {
			delete(a.known, pid)
			return true
		}
		a.known[pid] = p.Began
		return false
	})
}

// owns reports whether a child belongs to the job. An orphan without a marker does so only if alone is set,
// meaning that no other job could claim it.
func (a *adoption) owns(p watchdog.Process, group int, alone bool) bool {
	switch began, known := a.known[p.PID]; {
	case p.PID == group, p.Group == group, known && began == p.Began:
		return true
	case isCommand(p.PID), p.Group == syscall.Getpgrp(), p.Began > 0 && p.Began+watchdog.ClockTick < a.began:
		return false
	}
	inherited := EnvRun + "=" + os.Getenv(EnvRun)
	for _, v := range watchdog.Environ(p.PID) {
		if strings.HasPrefix(v, EnvRun+"=") && v != inherited {
			return strings.HasPrefix(v, a.mark)
		}
	}
	return alone && !hasHandle(p.PID)
}

// ReapOrphans starts reaping children that this program did not start. It inherits such children when it is a
// container's PID 1.
func ReapOrphans() { startReaper() }

// reapDelay lets one round reap many orphans, after other goroutines have reaped their own children.
const reapDelay = 20 * time.Millisecond

// startReaper starts the goroutine that reaps adopted orphans. It lasts as long as the program, because
// a daemon stays its child after the command has ended.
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

// commands holds the PIDs from startChild, such as watchdogs and the main processes of jobs without a
// watchdog. The reaper skips them.
var commands struct {
	forking sync.RWMutex // read-locked from a fork until its process is in pids
	pids    sync.Map
}

// startChild calls start and hides the new process from the reaper until forgetChild is called.
func startChild(start func() (pid int, err error)) (int, error) {
	commands.forking.RLock()
	defer commands.forking.RUnlock()
	pid, err := start()
	if err == nil {
		commands.pids.Store(pid, true)
	}
	return pid, err
}

func forgetChild(pid int) { commands.pids.Delete(pid) }

// isCommand reports whether a child was started by startChild or is a signal sentinel.
func isCommand(pid int) bool {
	if _, ok := commands.pids.Load(pid); ok || sentinel.Is(pid) {
		return true
	}
	commands.forking.Lock()
	defer commands.forking.Unlock()
	_, ok := commands.pids.Load(pid)
	return ok
}

// reapOrphans reaps the dead children that this program has not started itself. It returns false if
// some may be left.
func reapOrphans() bool {
	pid := deadChild(unix.P_ALL, 0)
	for pid > 0 && reap(pid) {
		pid = deadChild(unix.P_ALL, 0)
	}
	if pid == 0 {
		return true
	}
	// waitid reports only one dead child, which hides the others until it is reaped. Give its goroutine time
	// to reap it, then check each child.
	time.Sleep(reapDelay)
	if deadChild(unix.P_PID, pid) == 0 {
		return false
	}
	for _, other := range watchdog.Children(os.Getpid()) {
		if deadChild(unix.P_PID, other) > 0 {
			reap(other)
		}
	}
	return true
}

// reap reaps a dead child if it is an orphan, and reports whether it was.
func reap(pid int) bool {
	group, err := syscall.Getpgid(pid)
	inOwnGroup := group == syscall.Getpgrp() && group != 0 // 0 is any group outside the container
	if isCommand(pid) || err != nil || inOwnGroup || hasHandle(pid) {
		return false
	}
	_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil) // Run may have been faster
	return true
}

// hasHandle reports whether this program has a pidfd of the process, as every os.Process has since Linux 5.4.
func hasHandle(pid int) bool {
	files, _ := os.ReadDir("/proc/self/fdinfo") // on an error it returns the names so far
	for _, f := range files {
		info, _ := os.ReadFile("/proc/self/fdinfo/" + f.Name()) // it may be closed by now
		if strings.Contains(string(info), "\nPid:\t"+strconv.Itoa(pid)+"\n") {
			return true
		}
	}
	return false
}

// deadChild returns the id of a dead child without reaping it, or 0.
func deadChild(idType, id int) int {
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
