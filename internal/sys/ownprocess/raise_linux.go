package ownprocess

import (
	"runtime"
	"syscall"
	"unsafe"
)

// Raise makes the kernel take the default action for s. It returns if the program survives, or when it is
// resumed after a stop. It suppresses the SIGQUIT core dump, which could contain secrets and overwrite a
// child's core file.
func Raise(s syscall.Signal) {
	if s == syscall.SIGQUIT {
		_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, 0, 0)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var defaultAction, goAction sigaction
	if setAction(s, &defaultAction, &goAction) {
		// A signal to the calling thread is delivered before Tgkill returns.
		_ = syscall.Tgkill(syscall.Getpid(), syscall.Gettid(), s)
		setAction(s, &goAction, nil)
	}
}

// IsIgnored reports whether the action for s is SIG_IGN in this process.
func IsIgnored(s syscall.Signal) bool {
	const ignore = 1
	var present sigaction
	return setAction(s, nil, &present) && present[0] == ignore
}

// RestoreDefault gives s its default action. Go must not be handling it: call signal.Ignore first.
func RestoreDefault(s syscall.Signal) { setAction(s, new(sigaction), nil) }

// sigaction has room for the kernel's struct on every architecture. All zeros mean the default action.
type sigaction [4]uint64

func setAction(s syscall.Signal, action, old *sigaction) bool {
	const maskBytes = 8
	_, _, errno := syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(s), uintptr(unsafe.Pointer(action)), uintptr(unsafe.Pointer(old)), maskBytes, 0, 0)
	return errno == 0
}
