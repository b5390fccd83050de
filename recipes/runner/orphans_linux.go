package runner

import (
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// adopters counts the calls of Run that need this program to adopt orphans.
var adopters struct {
	mu sync.Mutex
	n  int
}

// adoptOrphans makes this program the parent of its orphaned descendants, until every caller
// has called release. So it can reap them: the first process of a container may not do that, and
// the kernel counts a dead process as a member of its group until it is reaped.
func adoptOrphans() (release func()) {
	set := func(to uintptr) { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, to, 0, 0, 0) } // known since Linux 3.4
	adopters.mu.Lock()
	defer adopters.mu.Unlock()
	if adopters.n == 0 {
		var was int32
		if unix.Prctl(unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&was)), 0, 0, 0) == nil && was != 0 {
			return func() {} // the program has set it itself
		}
		set(1)
		startReaper()
	}
	adopters.n++
	return func() {
		adopters.mu.Lock()
		defer adopters.mu.Unlock()
		adopters.n--
		if adopters.n == 0 {
			set(0)
		}
	}
}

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

// commands has the first process of each running command. Run needs its exit status.
var commands struct {
	forking sync.RWMutex // read-locked from a fork until its process is in pids
	pids    sync.Map
}

// startProcess starts a process that the reaper leaves alone until done is called.
func startProcess(path string, argv []string, attr *os.ProcAttr) (p *os.Process, done func(), err error) {
	commands.forking.RLock()
	defer commands.forking.RUnlock()
	if p, err = os.StartProcess(path, argv, attr); err != nil {
		return nil, nil, err
	}
	pid := p.Pid
	commands.pids.Store(pid, true)
	return p, func() { commands.pids.Delete(pid) }, nil
}

// isCommand reports whether a child is the first process of a running command.
func isCommand(pid int) bool {
	if _, ok := commands.pids.Load(pid); ok {
		return true
	}
	commands.forking.Lock()
	defer commands.forking.Unlock()
	_, ok := commands.pids.Load(pid)
	return ok
}

// isChild reports whether a process, dead or alive, is a child of this program.
func isChild(pid int) bool {
	return unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == nil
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
	// The kernel names only one dead child. If no goroutine reaps it, it hides the others.
	time.Sleep(reapDelay)
	if deadChild(unix.P_PID, pid) == 0 {
		return false
	}
	for _, other := range allProcesses() {
		if deadChild(unix.P_PID, other) > 0 {
			reap(other)
		}
	}
	return true
}

// reap reaps a dead child if it is an orphan, and reports whether it was.
func reap(pid int) bool {
	group, err := syscall.Getpgid(pid)
	if isCommand(pid) || err != nil || group == syscall.Getpgrp() || hasHandle(pid) {
		return false
	}
	_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil) // Run may have been faster
	return true
}

// hasHandle reports whether this program has a pidfd of the process, as every os.Process has since Linux 5.4.
func hasHandle(pid int) bool {
	files, _ := os.ReadDir("/proc/self/fdinfo") // on an error it returns the names so far
	for _, f := range files {
		info, _ := readAtOnce("/proc/self/fdinfo/" + f.Name()) // it may be closed by now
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
