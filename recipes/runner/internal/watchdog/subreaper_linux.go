package watchdog

import (
	"io"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
)

// SupportsParallelJobs reports whether one watchdog can run jobs in parallel. The subreaper's raw system calls support
// only these architectures.
const SupportsParallelJobs = runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64"

// subreaper is the parent process of one job at a time in a shared watchdog. Each parallel job needs its own
// subreaper so that its orphans can be told apart, and a full watchdog per job would cost six threads. A
// subreaper is a single-threaded fork of the watchdog; see [sharedState.serve]. It makes no decisions and
// dies with the watchdog.
type subreaper struct {
	pid         int
	memory      []byte // shared mapping: a sharedState followed by the data that it points to
	shared      *sharedState
	pipe        *os.File
	events      chan subreaperEvent
	pipeWriteFD int // write end of pipe; the watchdog and its subreapers share one descriptor table
}

// sharedMemorySize returns the shared memory size needed to start job.
func sharedMemorySize(job Job) int {
	size := int(unsafe.Sizeof(sharedState{})) + len(job.Path) + len(job.Dir) + 8*wordSize
	for _, texts := range [][]string{job.Argv, job.Env} {
		for _, text := range texts {
			size += wordSize + len(text) + 1
		}
	}
	return size
}

const wordSize = int(unsafe.Sizeof(uintptr(0)))

// reapMu serializes waits for killed subreapers. Each wait occupies a thread, and many subreapers are killed
// exactly when the process limit allows no more threads.
var reapMu sync.Mutex

// startSubreaper starts a subreaper with enough shared memory for job and for most later jobs.
func startSubreaper(job Job) (*subreaper, error) {
	memory, err := syscall.Mmap(-1, 0, sharedMemorySize(job)+256<<10, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED|syscall.MAP_ANON)
	if err != nil {
		return nil, err
	}

	ends, err := ownprocess.RawPipe()
	if err != nil {
		_ = syscall.Munmap(memory) // cannot fail for a valid mapping
		return nil, err
	}
	_ = syscall.SetNonblock(ends[0], true) // cannot fail for an open descriptor

	k := &subreaper{
		memory:      memory,
		shared:      (*sharedState)(unsafe.Pointer(&memory[0])),
		pipe:        os.NewFile(uintptr(ends[0]), "subreaper"),
		pipeWriteFD: ends[1],
		events:      make(chan subreaperEvent, 1),
	}
	go k.receive() // runs until stop is called

	o := k.shared
	o.watchdogPID = uintptr(os.Getpid())
	o.eventFD = uintptr(k.pipeWriteFD)
	o.fileLimit = jobsFileLimit()
	o.pageSize = uintptr(syscall.Getpagesize())
	copy(o.name[:], processName)
	for _, s := range append([]syscall.Signal{syscall.SIGCHLD, syscall.SIGCONT}, relayedSignals...) {
		o.awaitedSignals |= 1 << (s - 1)
	}

	pid, errno := o.fork()
	if errno != 0 {
		k.stop()
		return nil, errno
	}
	k.pid = int(pid)

	// Later subreapers must not inherit this mapping.
	_, _, _ = syscall.RawSyscall(syscall.SYS_MADVISE, uintptr(unsafe.Pointer(o)), uintptr(len(memory)), syscall.MADV_DONTFORK)
	return k, nil
}

// jobsFileLimit returns the open file limit that this process started with. Go raises the limit at startup
// and restores it only for an exec, so this function attempts an exec that is bound to fail.
var jobsFileLimit = sync.OnceValue(func() (original syscall.Rlimit) {
	var raised syscall.Rlimit
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &raised) // cannot fail for a valid resource
	_ = syscall.Exec("", []string{""}, nil)
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &original)
	_ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &raised)
	return original
})

func (s *subreaper) receive() {
	defer close(s.events)
	for {
		var e subreaperEvent
		if _, err := io.ReadFull(s.pipe, unsafe.Slice((*byte)(unsafe.Pointer(&e)), unsafe.Sizeof(e))); err != nil {
			return
		}
		s.events <- e
	}
}

func (s *subreaper) hasRoomFor(job Job) bool { return sharedMemorySize(job) <= len(s.memory) }

// startJob asks an idle subreaper to start a job. The next event carries the result.
func (s *subreaper) startJob(job Job) {
	o := s.shared
	free := arena{s.memory[unsafe.Sizeof(*o):]}
	argv, env := free.words(len(job.Argv)+1), free.words(len(job.Env)+1)
	for i, text := range job.Argv {
		argv[i] = free.cString(text)
	}
	for i, text := range job.Env {
		env[i] = free.cString(text)
	}

	// Write the system calls that start the job into shared memory, for the subreaper to execute.
	calls := append(o.startCalls[:0],
		syscallSpec{trap: syscall.SYS_CLONE, a: vforkFlags | uintptr(syscall.SIGCHLD)},
		syscallSpec{trap: syscall.SYS_SETPGID}, // at setpgidIndex; the subreaper fills in the group ID
		syscallSpec{trap: syscall.SYS_PRCTL, a: syscall.PR_SET_PDEATHSIG, b: uintptr(syscall.SIGTERM)},
	)
	if len(job.Files) > 3 {
		calls = append(calls, syscallSpec{trap: syscall.SYS_IOCTL, a: uintptr(job.Files[3]), b: syscall.TIOCSPGRP, c: uintptr(unsafe.Pointer(&o.event.group))})
	}
	if job.Dir != "" {
		calls = append(calls, syscallSpec{trap: syscall.SYS_CHDIR, a: free.cString(job.Dir)})
	}
	for to, from := range job.Files[:3] {
		calls = append(calls, syscallSpec{trap: syscall.SYS_DUP3, a: uintptr(from), b: uintptr(to)})
	}
	_ = append(calls,
		syscallSpec{trap: syscall.SYS_PRLIMIT64, b: syscall.RLIMIT_NOFILE, c: uintptr(unsafe.Pointer(&o.fileLimit))},
		syscallSpec{trap: syscall.SYS_RT_SIGPROCMASK, a: setMask, b: uintptr(unsafe.Pointer(&o.mask)), d: maskSize},
		syscallSpec{trap: syscall.SYS_EXECVE, a: free.cString(job.Path), b: uintptr(unsafe.Pointer(&argv[0])), c: uintptr(unsafe.Pointer(&env[0]))},
	)

	atomic.StoreUint32(&o.startRequested, 1)
	s.wake()
}

// arena allocates from the shared memory that follows the sharedState.
type arena struct{ rest []byte }

// words allocates n zeroed words. For alignment, call it before cString.
func (a *arena) words(n int) []uintptr {
	words := unsafe.Slice((*uintptr)(unsafe.Pointer(&a.rest[0])), n)
	clear(words)
	a.rest = a.rest[n*wordSize:]
	return words
}

// cString copies s into the arena with a trailing NUL and returns its address.
func (a *arena) cString(s string) uintptr {
	address := uintptr(unsafe.Pointer(&a.rest[0]))
	a.rest[copy(a.rest, s)] = 0
	a.rest = a.rest[len(s)+1:]
	return address
}

func (s *subreaper) wake() { _ = syscall.Kill(s.pid, syscall.SIGCONT) }

// isAlive reports whether the subreaper is alive, and resumes it if it was suspended.
func (s *subreaper) isAlive() bool {
	if s.pid > 0 {
		var status syscall.WaitStatus
		switch pid, _ := syscall.Wait4(s.pid, &status, syscall.WNOHANG|syscall.WUNTRACED, nil); {
		case pid <= 0:
		case status.Stopped():
			s.wake()
		default:
			s.pid = 0
		}
	}
	return s.pid > 0
}

// stop kills the subreaper and waits for it. Its children are reparented.
func (s *subreaper) stop() {
	if s.pid > 0 {
		_ = syscall.Kill(s.pid, syscall.SIGKILL) // signalling our own child cannot fail
		reapMu.Lock()
		reapClone(s.pid)
		reapMu.Unlock()
	}
	_ = syscall.Close(s.pipeWriteFD)
	_ = s.pipe.Close()
	for range s.events { // drain until the receive goroutine exits
	}
	_ = syscall.Munmap(s.memory) // cannot fail for a valid mapping
}
