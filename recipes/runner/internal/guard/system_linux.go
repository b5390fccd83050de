package guard

import (
	"runtime"
	"syscall"
	"time"
	"unsafe"
)

const (
	adoptsOrphans = true
	noSigpipe     = syscall.MSG_NOSIGNAL
)

// Now returns the time on a clock that all processes share, and that runs while the machine sleeps.
func Now() time.Duration {
	const clockBoottime = 7
	var t syscall.Timespec
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&t)), 0) // known since Linux 2.6.39
	return time.Duration(t.Nano())
}

// becomeGuard makes this process the parent of its orphaned descendants, and gives it its name.
func becomeGuard() {
	const setChildSubreaper = 36
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0) // known since Linux 3.4
	name := []byte(guardName + "\x00")
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_NAME, uintptr(unsafe.Pointer(&name[0])), 0)
}

// dieWithParent makes the kernel send s to the first process when its parent dies.
func dieWithParent(attr *syscall.SysProcAttr, s syscall.Signal) { attr.Pdeathsig = s }

// leaderlessGroup returns a new process group for a job to join, or 0. The leader of a group cannot start
// a session: setsid(1) would fork, and return before its command has ended. So the leader is a process
// that exits at once; joined reaps it.
func leaderlessGroup() (group int, joined func()) {
	leader := forkAndExit()
	if leader <= 0 {
		return 0, func() {}
	}
	if syscall.Setpgid(leader, leader) == nil {
		group = leader
	}
	return group, func() {
		for {
			if _, err := syscall.Wait4(leader, nil, 0, nil); err != syscall.EINTR {
				return
			}
		}
	}
}

// forkAndExit returns a child that exits at once, or 0. The child has none of Go's other threads, so
// it must not enter the runtime.
//
//go:nosplit
//go:norace
func forkAndExit() int {
	flags, stack := uintptr(syscall.SIGCHLD), uintptr(0)
	if runtime.GOARCH == "s390x" {
		flags, stack = stack, flags
	}
	pid, _, errno := syscall.RawSyscall6(syscall.SYS_CLONE, flags, stack, 0, 0, 0, 0)
	if errno != 0 {
		return 0
	}
	if pid == 0 {
		_, _, _ = syscall.RawSyscall6(syscall.SYS_EXIT_GROUP, 0, 0, 0, 0, 0, 0)
	}
	return int(pid)
}
