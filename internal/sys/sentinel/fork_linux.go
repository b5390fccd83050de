package sentinel

import (
	"math/bits"
	"runtime"
	"syscall"
	"unsafe"
)

// isMIPS selects the signal ABI of MIPS, which has 128 signals instead of 64.
const isMIPS = runtime.GOARCH == "mips" || runtime.GOARCH == "mipsle" || runtime.GOARCH == "mips64" || runtime.GOARCH == "mips64le"

// dismissSignal asks a forked sentinel to exit. It is a real-time signal, so pending standard signals are
// delivered first.
const dismissSignal = syscall.Signal(40)

// signalMask is large enough for the kernel's sigset_t on every architecture.
type signalMask [128 / bits.UintSize]uint

// forkArgs holds the preallocated system call arguments of a sentinel that is forked without exec. Neither a
// shell nor package os/signal can see who sent a signal, so the forked child calls sigtimedwait itself. The
// child lacks Go's other threads and must not allocate, grow its stack or otherwise enter the runtime.
type forkArgs struct {
	parent uintptr
	name   [16]byte

	all, saved, allButStops, awaited, marker signalMask

	zero [4]uint64 // passed as a zeroed struct sigaction (SIG_DFL) and as a zero struct timespec
	info struct {  // siginfo_t
		_, mipsCode, code int32
		_                 [116]byte
	}
}

func maskOf(signals ...syscall.Signal) (mask signalMask) {
	for _, s := range signals {
		mask[(s-1)/bits.UintSize] |= 1 << ((s - 1) % bits.UintSize)
	}
	return mask
}

func maskWithout(signals ...syscall.Signal) signalMask {
	mask := maskOf(signals...)
	for i := range mask {
		mask[i] = ^mask[i]
	}
	return mask
}

func startFork(o Options) (*Sentinel, error) {
	f := &forkArgs{
		parent:      uintptr(syscall.Getpid()),
		all:         maskWithout(),
		marker:      maskOf(relayMarker),
		allButStops: maskWithout(syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU),
		awaited:     maskOf(syscall.SIGINT, syscall.SIGQUIT, dismissSignal),
	}
	copy(f.name[:], o.ForkName)

	pid, errno := f.start()
	if errno != 0 {
		return nil, errno
	}

	s := &Sentinel{PID: int(pid), stdinFD: -1, stdoutFD: -1}
	if err := syscall.Setpgid(s.PID, o.Group); err != nil {
		_ = syscall.Kill(s.PID, syscall.SIGKILL) // signalling our own child cannot fail
		_, _ = syscall.Wait4(s.PID, nil, 0, nil) // no EINTR, because Go's signal handlers use SA_RESTART
		return nil, err
	}
	return s, nil
}

// start forks with all signals blocked, so that the child never runs Go's handlers. The child shares the
// descriptor table, because a copy would keep the pipes of jobs open.
//
//go:nosplit
//go:norace
func (f *forkArgs) start() (pid uintptr, errno syscall.Errno) {
	first, second := syscall.CLONE_FILES|uintptr(syscall.SIGCHLD), uintptr(0)
	if runtime.GOARCH == "s390x" { // clone takes the stack before the flags
		first, second = second, first
	}
	rawSyscall(syscall.SYS_RT_SIGPROCMASK, setMask(), uintptr(unsafe.Pointer(&f.all)), uintptr(unsafe.Pointer(&f.saved)))
	pid, _, errno = syscall.RawSyscall6(syscall.SYS_CLONE, first, second, 0, 0, 0, 0)
	if errno == 0 && pid == 0 {
		rawSyscall(syscall.SYS_EXIT_GROUP, f.awaitKeyboardSignal(), 0, 0)
	}
	rawSyscall(syscall.SYS_RT_SIGPROCMASK, setMask(), uintptr(unsafe.Pointer(&f.saved)), 0)
	return pid, errno
}

// awaitKeyboardSignal runs in the child and returns its exit code: 128 plus a keyboard signal, or 0 if it was dismissed.
//
//go:nosplit
//go:norace
func (f *forkArgs) awaitKeyboardSignal() uintptr {
	rawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_PDEATHSIG, uintptr(syscall.SIGKILL), 0)
	if rawSyscall(syscall.SYS_GETPPID, 0, 0, 0) != f.parent {
		return 0
	}

	rawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_NAME, uintptr(unsafe.Pointer(&f.name)), 0)
	for s := syscall.SIGTSTP; s <= syscall.SIGTTOU; s++ {
		rawSyscall(syscall.SYS_RT_SIGACTION, uintptr(s), uintptr(unsafe.Pointer(&f.zero)), 0)
	}
	rawSyscall(syscall.SYS_RT_SIGPROCMASK, setMask(), uintptr(unsafe.Pointer(&f.allButStops)), 0)

	for {
		switch s := rawSyscall(syscall.SYS_RT_SIGTIMEDWAIT, uintptr(unsafe.Pointer(&f.awaited)), uintptr(unsafe.Pointer(&f.info)), 0); s {
		case uintptr(dismissSignal):
			return 0
		case uintptr(syscall.SIGINT), uintptr(syscall.SIGQUIT):
			const sentByKernel = 0x80 // SI_KERNEL
			marker := rawSyscall(syscall.SYS_RT_SIGTIMEDWAIT, uintptr(unsafe.Pointer(&f.marker)), 0, uintptr(unsafe.Pointer(&f.zero)))
			if f.info.code == sentByKernel || (isMIPS && f.info.mipsCode == sentByKernel) || marker == uintptr(relayMarker) {
				return 128 + s
			}
		}
	}
}

// setMask returns SIG_SETMASK.
//
//go:nosplit
//go:norace
func setMask() uintptr {
	if isMIPS {
		return 3
	}
	return 2
}

// rawSyscall makes a system call. The signal calls need the mask size as their fourth argument, and the others
// ignore it.
//
//go:nosplit
//go:norace
func rawSyscall(trap, a, b, c uintptr) uintptr {
	maskSize := uintptr(8)
	if isMIPS {
		maskSize = 16
	}
	result, _, _ := syscall.RawSyscall6(trap, a, b, c, maskSize, 0, 0)
	return result
}
