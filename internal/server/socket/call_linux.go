package socket

import (
	"syscall"
	"unsafe"
)

// The sockets are non-blocking, so these functions use RawSyscall, which does not notify Go's scheduler. With
// Syscall, the runtime may wake another thread in case the call blocks, which costs more than the call
// itself.

func read(fd uintptr, b []byte) (int, error) { return rawSyscall(syscall.SYS_READ, fd, b) }

func write(fd uintptr, b []byte) (int, error) { return rawSyscall(syscall.SYS_WRITE, fd, b) }

func rawSyscall(trap, fd uintptr, b []byte) (int, error) {
	n, _, errno := syscall.RawSyscall(trap, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
