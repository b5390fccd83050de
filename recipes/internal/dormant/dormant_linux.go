//go:build amd64 || arm64

package dormant

import (
	"syscall"
	"unsafe"
)

var _ = wait()

// wait ignores errors: the process then starts at once.
func wait() bool {
	if _, set := syscall.Getenv(variable); !set {
		return false
	}
	const sigIgn, maskBytes = 1, 8
	action := [4]uintptr{sigIgn} // struct sigaction
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT} {
		_, _, _ = syscall.RawSyscall6(syscall.SYS_RT_SIGACTION, uintptr(s), uintptr(unsafe.Pointer(&action)), 0, maskBytes, 0, 0)
	}
	const pipe = 3
	left := syscall.Timeval{Sec: Seconds}
	var readable syscall.FdSet
	readable.Bits[0] = 1 << pipe
	_, _ = syscall.Select(pipe+1, &readable, nil, nil, &left)
	return true
}
