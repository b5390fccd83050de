package watchdog

import (
	"syscall"
	"unsafe"
)

// Most code in this file runs in a subreaper, a fork that lacks Go's other threads and must not enter the
// runtime. Nothing here may allocate or grow the stack, and all signals stay blocked.

// sharedState is the memory that a watchdog shares with a subreaper. The watchdog writes to it only while the
// subreaper has no job.
type sharedState struct {
	watchdogPID, eventFD uintptr // the watchdog's PID, and the write end of the event pipe
	awaitedSignals       uint64  // mask of the signals that the subreaper waits for
	name                 [16]byte
	pageSize             uintptr
	fileLimit            syscall.Rlimit
	startRequested       uint32          // set to 1 by the watchdog to request a start, and cleared by the subreaper
	startCalls           [12]syscallSpec // the system calls that start the command, from fork to exec

	// The remaining fields are scratch space for fork and the subreaper.
	mask        uint64         // signal mask for jobs
	action      [4]uint64      // buffer for a sigaction struct or a signal mask
	leaderCalls [2]syscallSpec // clone and exit, which create the zombie group leader
	status      syscall.WaitStatus
	event       subreaperEvent
}

// syscallSpec is a system call number with its arguments.
type syscallSpec struct{ trap, a, b, c, d uintptr }

const (
	setpgidIndex = 1 // index of the setpgid call in sharedState.startCalls
	vforkFlags   = syscall.CLONE_VM | syscall.CLONE_VFORK
	setMask      = 2 // SIG_SETMASK
	maskSize     = 8
	sigIgn       = 1 // SIG_IGN
)

//go:nosplit
//go:norace
func rawSyscall(trap, a, b, c, d uintptr) (uintptr, syscall.Errno) {
	result, _, errno := syscall.RawSyscall6(trap, a, b, c, d, 0, 0)
	return result, errno
}

// rawSyscallNoError makes a system call and ignores errors, from which the subreaper could not recover.
//
//go:nosplit
//go:norace
func rawSyscallNoError(trap, a, b, c, d uintptr) uintptr {
	result, _, _ := syscall.RawSyscall6(trap, a, b, c, d, 0, 0)
	return result
}

// fork starts the subreaper with all signals blocked. It returns only in the watchdog.
//
//go:nosplit
//go:norace
func (ss *sharedState) fork() (pid uintptr, errno syscall.Errno) {
	ss.action[0] = ^uint64(0)
	rawSyscallNoError(syscall.SYS_RT_SIGPROCMASK, setMask, uintptr(unsafe.Pointer(&ss.action)), uintptr(unsafe.Pointer(&ss.mask)), maskSize)
	pid, errno = rawSyscall(syscall.SYS_CLONE, syscall.CLONE_FILES|uintptr(syscall.SIGCHLD), 0, 0, 0)
	if errno == 0 && pid == 0 {
		ss.prepare()
		ss.dropHeap()
		ss.serve()
	}
	rawSyscallNoError(syscall.SYS_RT_SIGPROCMASK, setMask, uintptr(unsafe.Pointer(&ss.mask)), 0, maskSize)
	return pid, errno
}

// prepare initializes a newly forked subreaper.
//
//go:nosplit
//go:norace
func (ss *sharedState) prepare() {
	rawSyscallNoError(syscall.SYS_PRCTL, syscall.PR_SET_PDEATHSIG, uintptr(syscall.SIGKILL), 0, 0)
	if rawSyscallNoError(syscall.SYS_GETPPID, 0, 0, 0, 0) != ss.watchdogPID {
		rawSyscallNoError(syscall.SYS_EXIT_GROUP, 0, 0, 0, 0)
	}
	rawSyscallNoError(syscall.SYS_PRCTL, setChildSubreaper, 1, 0, 0)

	// Set the process name, because the forking thread may be named zooctl.
	rawSyscallNoError(syscall.SYS_PRCTL, syscall.PR_SET_NAME, uintptr(unsafe.Pointer(&ss.name)), 0, 0)

	// Lead a process group, so that an ancestor zooctl recognizes this process as a watchdog.
	rawSyscallNoError(syscall.SYS_SETPGID, 0, 0, 0, 0)

	// Reset all signals that are not ignored to their default action. Otherwise a command could run Go's
	// signal handlers between unblocking signals and exec.
	for s := uintptr(1); s <= 8*maskSize; s++ {
		if rawSyscallNoError(syscall.SYS_RT_SIGACTION, s, 0, uintptr(unsafe.Pointer(&ss.action)), maskSize); ss.action[0] != sigIgn {
			ss.action[0], ss.action[1] = 0, 0
			rawSyscallNoError(syscall.SYS_RT_SIGACTION, s, uintptr(unsafe.Pointer(&ss.action)), 0, maskSize)
		}
	}
	ss.leaderCalls[0].trap, ss.leaderCalls[0].a = syscall.SYS_CLONE, vforkFlags
	ss.leaderCalls[1].trap = syscall.SYS_EXIT_GROUP
}

// dropHeap frees the subreaper's copy of the watchdog's heap, except for the pages of its stack.
//
//go:nosplit
//go:norace
func (ss *sharedState) dropHeap() {
	const arenaSize = 64 << 20 // size and alignment of Go's heap arenas
	var onStack byte
	page := uintptr(unsafe.Pointer(&onStack)) &^ (ss.pageSize - 1)
	arena, low, high := page&^(arenaSize-1), page-ss.pageSize, page+2*ss.pageSize
	if arena < low && high < arena+arenaSize {
		rawSyscallNoError(syscall.SYS_MADVISE, arena, low-arena, syscall.MADV_DONTNEED, 0)
		rawSyscallNoError(syscall.SYS_MADVISE, high, arena+arenaSize-high, syscall.MADV_DONTNEED, 0)
	}
}

// serve starts commands, reaps children, and passes signals on to the watchdog. It never returns.
//
//go:nosplit
//go:norace
func (ss *sharedState) serve() {
	for {
		if ss.startRequested == 1 {
			ss.startRequested = 0
			ss.start()
		}
		switch s, errno := rawSyscall(syscall.SYS_RT_SIGTIMEDWAIT, uintptr(unsafe.Pointer(&ss.awaitedSignals)), 0, 0, maskSize); {
		case errno != 0:
		case s == uintptr(syscall.SIGCHLD):
			ss.reap()
		case s != uintptr(syscall.SIGCONT):
			rawSyscallNoError(syscall.SYS_KILL, ss.watchdogPID, s, 0, 0)
		}
	}
}

// start starts the requested command in a new process group, and sends the result to the watchdog. The group
// leader is a separate process that exits at once; see newGroupWithZombieLeader for the reason.
//
//go:nosplit
//go:norace
func (ss *sharedState) start() {
	e := &ss.event
	e.mainPID = 0
	e.statusChanged = false
	e.childless = false
	leader := ss.vfork(&ss.leaderCalls[0])
	if leader > 0 {
		rawSyscallNoError(syscall.SYS_SETPGID, leader, leader, 0, 0)
		e.group, ss.startCalls[setpgidIndex].b = int32(leader), leader
		first := ss.vfork(&ss.startCalls[0])
		rawSyscallNoError(syscall.SYS_WAIT4, leader, 0, syscall.WALL, 0)
		if e.errno == 0 {
			e.mainPID = int32(first)
		} else if first > 0 {
			rawSyscallNoError(syscall.SYS_WAIT4, first, 0, syscall.WALL, 0)
		}
	}

	rawSyscallNoError(syscall.SYS_WRITE, ss.eventFD, uintptr(unsafe.Pointer(e)), unsafe.Sizeof(*e), 0)
}

// vfork executes an array of system calls that begins at first, which must be a clone. The child executes the
// remaining calls, up to an exec or an exit. vfork returns the child's PID, or 0 if the clone failed. It stores
// the error of any failed call in ss.event.errno.
//
// The child runs on the subreaper's stack, while the subreaper waits in the clone. All system calls are made
// from a single call site, so the child overwrites the return addresses on that stack only with identical
// values.
//
//go:nosplit
//go:norace
//go:nocheckptr
func (ss *sharedState) vfork(first *syscallSpec) uintptr {
	// No call in the child returns more than this (dup3 to stderr returns 2), so a larger result is the PID from clone.
	const maxChildResult = 2

	ss.event.errno = 0
	for c := first; ; {
		// In a debug build, the stack frame of rawSyscall would exceed the nosplit limit.
		switch result, _, errno := syscall.RawSyscall6(c.trap, c.a, c.b, c.c, c.d, 0, 0); {
		case errno == 0 && result > maxChildResult:
			return result
		case errno == 0:
			c = (*syscallSpec)(unsafe.Add(unsafe.Pointer(c), unsafe.Sizeof(*c)))
		case c == first:
			ss.event.errno = errno
			return 0
		default:
			ss.event.errno, c = errno, &ss.leaderCalls[1]
		}
	}
}

// reap reaps exited children, and reports when the main process changes state or no child is left.
//
//go:nosplit
//go:norace
func (ss *sharedState) reap() {
	e := &ss.event
	if e.mainPID == 0 || e.childless {
		return
	}

	for e.statusChanged = false; ; {
		pid, errno := rawSyscall(syscall.SYS_WAIT4, ^uintptr(0), uintptr(unsafe.Pointer(&ss.status)), syscall.WNOHANG|syscall.WUNTRACED|syscall.WALL, 0)
		if errno != 0 || pid == 0 {
			e.childless = errno == syscall.ECHILD
			break
		}
		if pid == uintptr(e.mainPID) {
			e.statusChanged, e.status = true, ss.status
		}
	}

	if e.statusChanged || e.childless {
		rawSyscallNoError(syscall.SYS_WRITE, ss.eventFD, uintptr(unsafe.Pointer(e)), unsafe.Sizeof(*e), 0)
	}
}
