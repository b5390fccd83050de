package runner

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/ops/reexec"
)

// dieWithParent makes the kernel send s to the command when this program dies. Its children do not
// get the signal: the guard ends them.
func dieWithParent(attr *syscall.SysProcAttr, s syscall.Signal) { attr.Pdeathsig = s }

// toldByKernel returns the process that gets SIGTERM from the kernel when its parent dies.
func (c *guardedCommand) toldByKernel() int { return c.Group }

// adopters counts the calls of Run that need this program to adopt orphans.
var adopters struct {
	mu sync.Mutex
	n  int
}

// adoptOrphans makes this program the parent of its orphaned descendants, until every caller
// has called release. So it can reap them: the first process of a container may not do that, and
// the kernel counts a dead process as a member of its group until it is reaped. An orphan that has
// left the group of its command is not reaped before this program ends.
func adoptOrphans() (release func()) {
	set := func(to uintptr) { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, to, 0, 0, 0) } // known since Linux 3.4
	adopters.mu.Lock()
	defer adopters.mu.Unlock()
	if adopters.n == 0 {
		var was int32
		if unix.Prctl(unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&was)), 0, 0, 0) == nil && was != 0 {
			return func() {} // the program has set it itself
		}
		set(1)
	}
	adopters.n++
	return func() {
		adopters.mu.Lock()
		defer adopters.mu.Unlock()
		if adopters.n--; adopters.n == 0 {
			set(0)
		}
	}
}

// relative is a living process of a command.
type relative struct {
	pid, parent, group int
	name               string
	state              string // from the kernel: "D" waits and cannot be stopped, "T" is stopped
	noEnviron          bool   // its environment is empty, and no exec is under way
	noMemory           bool   // it is a thread of the kernel, or is exiting
	inExec             bool   // exec has not yet set up its environment
	undecided          bool   // it may belong to the command: it gets no signal, and must be looked at again
	theirs             bool   // it belongs to another zooctl that the command runs
}

// family returns the living processes of a command: those of its group, those with its mark in
// their environment, and the children of these.
func family(group int, mark string) []relative {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1) // on an error it returns the names so far
	pids := make([]int, 0, len(names))
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}
	return among(pids, group, mark)
}

// among is family, restricted to the processes in pids.
func among(pids []int, group int, mark string) []relative {
	var in, out []relative
	for _, pid := range pids {
		r, ok := look(pid)
		if !ok {
			continue
		}
		environ, undecided := environOf(pid)
		if reexec.Is(environ, guardRole) {
			continue // the guard must outlive the command
		}
		marked, theirs := isMarked(environ, mark)
		if r.theirs = theirs; marked || group > 0 && r.group == group {
			in = append(in, r)
		} else {
			r.undecided = undecided
			out = append(out, r)
		}
	}
	for i := 0; i < len(in); i++ { // in grows by the children of its processes
		rest := out[:0]
		for _, r := range out {
			if r.parent == in[i].pid {
				r.theirs = in[i].theirs
				r.undecided = false
				in = append(in, r)
			} else {
				rest = append(rest, r)
			}
		}
		out = rest
	}
	return append(in, slices.DeleteFunc(out, func(r relative) bool { return !r.undecided })...)
}

// execTries bounds the wait for a process that calls exec. It counts pauses of a millisecond: a time
// limit would also run out while this process waits for the processor.
const execTries = 50

// environOf returns the environment of a process, or nothing if it belongs to another user. The kernel shows
// none while a process calls exec. undecided means that the process still waits for the processor there.
func environOf(pid int) (environ []byte, undecided bool) {
	for try := 1; ; try++ {
		environ, err := readAtOnce("/proc/" + strconv.Itoa(pid) + "/environ")
		if len(environ) > 0 || err != nil {
			return environ, false
		}
		r, alive := look(pid)
		switch {
		case !alive, r.noEnviron, r.noMemory:
			return nil, false
		case try >= execTries && r.inExec:
			return nil, r.state == "R"
		case try > execTries: // one more read, for an exec that has just ended
			return nil, false
		}
		time.Sleep(time.Millisecond)
	}
}

// readAtOnce reads a file with a single system call. An exec between two reads would cut an environment short.
func readAtOnce(name string) ([]byte, error) {
	fd, err := unix.Open(name, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(fd) }() // it was only read
	for size := 16 << 10; ; size *= 4 {
		b := make([]byte, size)
		if n, err := unix.Pread(fd, b, 0); n < size {
			return b[:max(n, 0)], err
		}
	}
}

// look returns the state of a process. ok is false if the process is dead.
func look(pid int) (r relative, ok bool) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	open, end := bytes.IndexByte(text, '('), bytes.LastIndexByte(text, ')') // the name may hold either
	if err != nil || open < 0 || end < open {
		return r, false
	}
	fields := strings.Fields(string(text[end+1:]))
	if len(fields) < 3 || fields[0] == "Z" || fields[0] == "X" {
		return r, false
	}
	r = relative{pid: pid, name: string(text[open+1 : end]), state: fields[0]}
	r.parent, _ = strconv.Atoi(fields[1]) // the kernel writes numbers
	r.group, _ = strconv.Atoi(fields[2])
	const startCode, envStart, envEnd = 23, 47, 48 // exec sets the start of the code after the environment
	r.noEnviron = len(fields) > envEnd && fields[startCode] != "0" && fields[envStart] == fields[envEnd]
	const memory = 20
	r.noMemory = len(fields) > memory && fields[memory] == "0"
	r.inExec = len(fields) > startCode && fields[startCode] == "0"
	return r, true
}

// stuck reports whether a process waits for a child that was stopped between vfork and exec. The
// process cannot stop meanwhile, so the kernel does not report that Ctrl-Z has stopped the command.
func stuck(pid int) bool {
	if r, ok := look(pid); !ok || r.state != "D" {
		return false
	}
	name := strconv.Itoa(pid)
	children, _ := os.ReadFile("/proc/" + name + "/task/" + name + "/children") // some kernels have no such file
	for _, child := range strings.Fields(string(children)) {
		pid, _ := strconv.Atoi(child) // the kernel writes numbers
		if r, ok := look(pid); ok && r.state == "T" {
			return true
		}
	}
	return false
}

// pidOrderTime is how long after the start of a command all newer processes have higher process
// ids. The kernel assigns ids in order, and starts again after some ten thousands.
const pidOrderTime = 10 * time.Second

// daemonsOf returns the daemons of a command after the end of its process group. For a short command it needs only a
// few system calls, because it does not read all processes of the machine.
func daemonsOf(group int, mark string, began time.Time) []relative {
	last := 0
	if text, err := os.ReadFile("/proc/loadavg"); err == nil && time.Since(began) < pidOrderTime {
		last, _ = strconv.Atoi(strings.TrimSpace(string(text[bytes.LastIndexByte(text, ' ')+1:])))
	}
	if last < group {
		return family(group, mark)
	}
	here, _ := syscall.Getpgid(0) // it cannot fail
	var pids []int
	for pid := group + 1; pid <= last; pid++ {
		if g, err := syscall.Getpgid(pid); err == nil && g != here {
			pids = append(pids, pid)
		}
	}
	return among(pids, group, mark)
}
