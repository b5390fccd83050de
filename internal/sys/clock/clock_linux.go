package clock

import (
	"syscall"
	"time"
	"unsafe"
)

// bootTime is the ID of CLOCK_BOOTTIME, which every kernel that Go supports has.
const bootTime = 7

// Now returns the time since the machine started.
func Now() time.Duration {
	// RawSyscall bypasses Go's scheduler, which would start a thread for each caller on a busy machine. The Go
	// runtime crashes if the process limit keeps it from starting a thread.
	var t syscall.Timespec
	_, _, _ = syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, bootTime, uintptr(unsafe.Pointer(&t)), 0) //nolint:gosec // as package syscall does
	return time.Duration(t.Nano())
}
