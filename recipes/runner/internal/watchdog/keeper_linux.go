package watchdog

import (
	"io"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// CanShare says whether a guard can run jobs side by side. The system calls of a keeper are written for these processors.
const CanShare = runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64"

// keeper is the parent and subreaper of one job at a time, in a guard that runs several: the kernel keeps their
// orphans apart only by a process for each. A guard for each would cost six threads. A keeper is a fork of the
// guard with one thread, see [orders.serve]. It decides nothing, and dies with the guard.
type keeper struct {
	pid    int
	memory []byte // shared with the keeper: orders, and then what they point to
	orders *orders
	pipe   *os.File
	events chan event
	writer int // of pipe; the guard and its keepers share their descriptors
}

// spaceFor returns how much memory the orders for a job need.
func spaceFor(job Job) int {
	size := int(unsafe.Sizeof(orders{})) + len(job.Path) + len(job.Dir) + 8*wordSize
	for _, texts := range [][]string{job.Argv, job.Env} {
		for _, text := range texts {
			size += wordSize + len(text) + 1
		}
	}
	return size
}

const wordSize = int(unsafe.Sizeof(uintptr(0)))

// reaping lets one slot at a time wait for a killed keeper. Each such wait takes a thread, and many keepers are
// killed just when the limit of processes allows no further one.
var reaping sync.Mutex

// startKeeper starts a keeper that has room for job, and for most others.
func startKeeper(job Job) (*keeper, error) {
	memory, err := syscall.Mmap(-1, 0, spaceFor(job)+256<<10, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED|syscall.MAP_ANON)
	if err != nil {
		return nil, err
	}
	ends, err := NewPipe()
	if err != nil {
		_ = syscall.Munmap(memory) // it was mapped
		return nil, err
	}
	_ = syscall.SetNonblock(ends[0], true) // it is open
	k := &keeper{
		memory: memory, orders: (*orders)(unsafe.Pointer(&memory[0])),
		pipe: os.NewFile(uintptr(ends[0]), "keeper"), writer: ends[1], events: make(chan event, 1),
	}
	go k.receive() // ends with stop
	o := k.orders
	o.guard, o.events, o.fileLimit = uintptr(os.Getpid()), uintptr(k.writer), jobsFileLimit()
	o.pageSize = uintptr(syscall.Getpagesize())
	copy(o.name[:], guardName)
	for _, s := range append([]syscall.Signal{syscall.SIGCHLD, syscall.SIGCONT}, relayed...) {
		o.awaited |= 1 << (s - 1)
	}
	pid, errno := o.fork()
	if errno != 0 {
		k.stop()
		return nil, errno
	}
	k.pid = int(pid)
	_, _, _ = syscall.RawSyscall(syscall.SYS_MADVISE, uintptr(unsafe.Pointer(o)), uintptr(len(memory)), syscall.MADV_DONTFORK) // later keepers need none of it
	return k, nil
}

// jobsFileLimit returns the limit of open files with which this process has started. Go has raised it, and
// shows the old one only by restoring it for an exec, which fails here.
var jobsFileLimit = sync.OnceValue(func() (original syscall.Rlimit) {
	var raised syscall.Rlimit
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &raised) // the resource exists
	_ = syscall.Exec("", []string{""}, nil)
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &original)
	_ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &raised)
	return original
})

func (k *keeper) receive() {
	defer close(k.events)
	for {
		var e event
		if _, err := io.ReadFull(k.pipe, unsafe.Slice((*byte)(unsafe.Pointer(&e)), unsafe.Sizeof(e))); err != nil {
			return
		}
		k.events <- e
	}
}

func (k *keeper) hasRoomFor(job Job) bool { return spaceFor(job) <= len(k.memory) }

// order has an idle keeper start a job. The next event is the answer.
func (k *keeper) order(job Job) {
	o := k.orders
	free := arena{k.memory[unsafe.Sizeof(*o):]}
	argv, env := free.words(len(job.Argv)+1), free.words(len(job.Env)+1)
	for i, text := range job.Argv {
		argv[i] = free.text(text)
	}
	for i, text := range job.Env {
		env[i] = free.text(text)
	}
	calls := append(o.job[:0],
		call{trap: syscall.SYS_CLONE, a: vforkFlags | uintptr(syscall.SIGCHLD)},
		call{trap: syscall.SYS_SETPGID}, // joinGroup
		call{trap: syscall.SYS_PRCTL, a: syscall.PR_SET_PDEATHSIG, b: uintptr(syscall.SIGTERM)},
	)
	if len(job.Files) > 3 {
		calls = append(calls, call{trap: syscall.SYS_IOCTL, a: uintptr(job.Files[3]), b: syscall.TIOCSPGRP, c: uintptr(unsafe.Pointer(&o.event.group))})
	}
	if job.Dir != "" {
		calls = append(calls, call{trap: syscall.SYS_CHDIR, a: free.text(job.Dir)})
	}
	for to, from := range job.Files[:3] {
		calls = append(calls, call{trap: syscall.SYS_DUP3, a: uintptr(from), b: uintptr(to)})
	}
	_ = append(calls,
		call{trap: syscall.SYS_PRLIMIT64, b: syscall.RLIMIT_NOFILE, c: uintptr(unsafe.Pointer(&o.fileLimit))},
		call{trap: syscall.SYS_RT_SIGPROCMASK, a: setMask, b: uintptr(unsafe.Pointer(&o.mask)), d: maskSize},
		call{trap: syscall.SYS_EXECVE, a: free.text(job.Path), b: uintptr(unsafe.Pointer(&argv[0])), c: uintptr(unsafe.Pointer(&env[0]))},
	)
	atomic.StoreUint32(&o.pending, 1)
	k.wake()
}

// arena hands out the memory behind the orders.
type arena struct{ rest []byte }

// words returns n zeros. They are aligned as long as no text came before.
func (a *arena) words(n int) []uintptr {
	words := unsafe.Slice((*uintptr)(unsafe.Pointer(&a.rest[0])), n)
	clear(words)
	a.rest = a.rest[n*wordSize:]
	return words
}

// text returns the address of a C string.
func (a *arena) text(s string) uintptr {
	address := uintptr(unsafe.Pointer(&a.rest[0]))
	a.rest[copy(a.rest, s)] = 0
	a.rest = a.rest[len(s)+1:]
	return address
}

func (k *keeper) wake() { _ = syscall.Kill(k.pid, syscall.SIGCONT) }

// lives reports whether the keeper has not been killed, and continues one that somebody has stopped.
func (k *keeper) lives() bool {
	if k.pid > 0 {
		var status syscall.WaitStatus
		switch pid, _ := syscall.Wait4(k.pid, &status, syscall.WNOHANG|syscall.WUNTRACED, nil); {
		case pid <= 0:
		case status.Stopped():
			k.wake()
		default:
			k.pid = 0
		}
	}
	return k.pid > 0
}

// stop kills the keeper and waits for it. Its children then have another parent.
func (k *keeper) stop() {
	if k.pid > 0 {
		_ = syscall.Kill(k.pid, syscall.SIGKILL) // it is a child
		reaping.Lock()
		reapClone(k.pid)
		reaping.Unlock()
	}
	_ = syscall.Close(k.writer)
	_ = k.pipe.Close()
	for range k.events { // until receive has ended
	}
	_ = syscall.Munmap(k.memory) // it was mapped
}
