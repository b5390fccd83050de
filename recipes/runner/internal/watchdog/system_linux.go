package watchdog

import (
	"sync/atomic"
	"syscall"
	"unsafe"
)

const (
	supportsSubreapers = true
	noSigpipe          = syscall.MSG_NOSIGNAL
	closeOnExec        = syscall.MSG_CMSG_CLOEXEC // set atomically, since a subreaper may fork at any time

	setChildSubreaper = 36
)

// subreaperRejected records that the host has no child subreapers. Linux has had them since 3.4, but older
// versions of qemu-user and gVisor do not.
var subreaperRejected atomic.Bool

// SetSubreaper sets or clears the child subreaper attribute, which makes this process adopt its orphaned descendants.
func SetSubreaper(on bool) {
	var value uintptr
	if on {
		value = 1
	}

	_, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, setChildSubreaper, value, 0)
	subreaperRejected.Store(errno != 0)
}

// adoptsOrphans reports whether a job's orphans become children of the job's parent. The result is valid after a
// call of SetSubreaper.
func adoptsOrphans() bool { return !subreaperRejected.Load() }

// sessionOf returns the session ID of a process, or -1 if the process does not exist. The ID is 0 if the session's
// leader is in an outer PID namespace.
func sessionOf(pid int) int {
	session, _, errno := syscall.RawSyscall(syscall.SYS_GETSID, uintptr(pid), 0, 0)
	if errno != 0 {
		return -1
	}
	return int(session)
}

// setProcessName gives this process the name of a watchdog.
func setProcessName() {
	name := []byte(processName + "\x00")
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_NAME, uintptr(unsafe.Pointer(&name[0])), 0)
}

// dieWithParent makes the kernel send s to the new process when its parent dies.
func dieWithParent(attr *syscall.SysProcAttr, s syscall.Signal) { attr.Pdeathsig = s }

// newGroupWithZombieLeader creates a process group for a job to join and returns its ID, or 0. The command must not lead
// the group: a leader cannot start a session, so setsid(1) would fork and return before its command exits.
// The leader is therefore a process that exits at once. Its zombie keeps the group alive until reapClone.
func newGroupWithZombieLeader() int {
	leader := forkAndExit()
	if leader > 0 && syscall.Setpgid(leader, leader) != nil {
		reapClone(leader)
		return 0
	}
	return leader
}

// reapClone waits for a child to exit, even if the child was cloned without an exit signal.
func reapClone(pid int) {
	for {
		if _, err := syscall.Wait4(pid, nil, syscall.WALL, nil); err != syscall.EINTR {
			return
		}
	}
}

// forkAndExit forks a child that exits at once, and returns its PID or 0. The child is cloned without an exit
// signal, so wait4 ignores it by default. The child has none of Go's other threads, so it must not enter the
// runtime.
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

func ioctl(fd int, request uintptr, arg unsafe.Pointer) (ok bool) {
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(fd), request, uintptr(arg))
	return errno == 0
}

// foregroundGroup returns the foreground process group of a terminal, or 0.
func foregroundGroup(tty int) int {
	var group int32
	ioctl(tty, syscall.TIOCGPGRP, unsafe.Pointer(&group))
	return int(group)
}

func setForegroundGroup(tty, group int) (ok bool) {
	id := int32(group)
	return ioctl(tty, syscall.TIOCSPGRP, unsafe.Pointer(&id))
}

// saveModes returns the modes of a terminal, or nil.
func saveModes(tty int) *syscall.Termios {
	var modes syscall.Termios
	if !ioctl(tty, syscall.TCGETS, unsafe.Pointer(&modes)) {
		return nil
	}
	return &modes
}

func restoreModes(tty int, modes *syscall.Termios) {
	if modes != nil {
		ioctl(tty, syscall.TCSETS, unsafe.Pointer(modes))
	}
}
