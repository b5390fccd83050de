package watchdog

import (
	"syscall"
	"time"
	"unsafe"
)

const (
	adoptsOrphans = true
	noSigpipe     = syscall.MSG_NOSIGNAL
	closeOnExec   = syscall.MSG_CMSG_CLOEXEC // at once, since a keeper may fork at any time

	setChildSubreaper = 36
)

func openPipe(ends []int) error { return syscall.Pipe2(ends, syscall.O_CLOEXEC) }

// leaveOrphansToOwner undoes that part of becomeGuard.
func leaveOrphansToOwner() { _, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, setChildSubreaper, 0, 0) }

// Now returns the time on a clock that all processes share, and that runs while the machine sleeps.
func Now() time.Duration {
	const clockBoottime = 7
	var t syscall.Timespec
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&t)), 0) // known since Linux 2.6.39
	return time.Duration(t.Nano())
}

// becomeGuard makes this process the parent of its orphaned descendants, and gives it its name.
func becomeGuard() {
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0) // known since Linux 3.4
	name := []byte(guardName + "\x00")
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_NAME, uintptr(unsafe.Pointer(&name[0])), 0)
}

// dieWithParent makes the kernel send s to the first process when its parent dies.
func dieWithParent(attr *syscall.SysProcAttr, s syscall.Signal) { attr.Pdeathsig = s }

// deadLeader returns the id of a new process group for a job to join, or 0. The leader of a group cannot start
// a session: setsid(1) would fork, and return before its command has ended. So the leader is a process that
// exits at once. It keeps the group in existence until reapClone.
func deadLeader() int {
	leader := forkAndExit()
	if leader > 0 && syscall.Setpgid(leader, leader) != nil {
		reapClone(leader)
		return 0
	}
	return leader
}

func reapClone(pid int) {
	for {
		if _, err := syscall.Wait4(pid, nil, syscall.WALL, nil); err != syscall.EINTR {
			return
		}
	}
}

// forkAndExit returns a child that exits at once, or 0. It sends no SIGCHLD, which hides it from
// an ordinary wait. The child has none of Go's other threads, so it must not enter the runtime.
//
//go:nosplit
//go:norace
func forkAndExit() int {
	pid, _, errno := syscall.RawSyscall6(syscall.SYS_CLONE, 0, 0, 0, 0, 0, 0)
	if errno != 0 {
		return 0
	}
	if pid == 0 {
		_, _, _ = syscall.RawSyscall6(syscall.SYS_EXIT_GROUP, 0, 0, 0, 0, 0, 0)
	}
	return int(pid)
}
