package main

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// linux310 fails the system calls that are newer than Linux 3.10. A filter cannot read a path, so in order to hide
// /proc/thread-self/children, it fails every faccessat call that only tests whether a file exists.
var linux310 = slices.Concat(
	failCallsAfter(unix.SYS_FINIT_MODULE, unix.ENOSYS),
	failCall(unix.SYS_FACCESSAT, 2, unix.F_OK, unix.ENOENT),
)

// noSubreapers rejects the child subreaper attribute, as qemu-user 7.2 does.
var noSubreapers = failCall(unix.SYS_PRCTL, 0, unix.PR_SET_CHILD_SUBREAPER, unix.EINVAL)

// The BPF instructions that the filters use. A jump skips Jf instructions if its condition is false.
const (
	load          = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
	jumpIfEqual   = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	jumpIfGreater = unix.BPF_JMP | unix.BPF_JGT | unix.BPF_K
	finish        = unix.BPF_RET | unix.BPF_K
)

// The layout of struct seccomp_data.
const (
	numberOffset    = 0
	argumentsOffset = 16
	argumentSize    = 8
)

// failCallsAfter returns a rule that fails the system calls with a higher number than last.
func failCallsAfter(last uint32, errno unix.Errno) []unix.SockFilter {
	return []unix.SockFilter{
		{Code: load, K: numberOffset},
		{Code: jumpIfGreater, K: last, Jf: 1},
		{Code: finish, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
	}
}

// failCall returns a rule that fails a system call if the argument at index has the given value. It assumes a
// little-endian CPU.
func failCall(number, index, value uint32, errno unix.Errno) []unix.SockFilter {
	return []unix.SockFilter{
		{Code: load, K: numberOffset},
		{Code: jumpIfEqual, K: number, Jf: 3},
		{Code: load, K: argumentsOffset + index*argumentSize},
		{Code: jumpIfEqual, K: value, Jf: 1},
		{Code: finish, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
	}
}

// installFilter applies rules to the calling thread, and allows all other system calls.
func installFilter(rules []unix.SockFilter) error {
	filter := append(slices.Clone(rules), unix.SockFilter{Code: finish, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}

	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return errno
	}
	return nil
}
