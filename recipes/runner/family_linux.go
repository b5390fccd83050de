package runner

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/reexec"
)

// dieWithParent makes the kernel send s to the command when this program dies. Its children do not
// get the signal: the guard ends them.
func dieWithParent(attr *syscall.SysProcAttr, s syscall.Signal) { attr.Pdeathsig = s }

// toldByKernel returns the process that gets SIGTERM from the kernel when its parent dies.
func (c *guardedCommand) toldByKernel() int { return c.Group }

// relative is a living process of a command.
type relative struct {
	pid, parent, group int
	name               string
	state              string        // from the kernel: "D" waits and cannot be stopped, "T" is stopped
	began              time.Duration // by ops.Awake, rounded down to a clockTick; 0 is unknown
	noEnviron          bool          // its environment is empty, and no exec is under way
	noMemory           bool          // it is a thread of the kernel, or is exiting
	inExec             bool          // exec has not yet set up its environment
	undecided          bool          // it may belong to the command: it gets no signal, and must be looked at again
	theirs             bool          // it belongs to another zooctl that the command runs
}

// allProcesses returns the ids of the processes of the machine.
func allProcesses() []int {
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
	return pids
}

// clockTick is the unit of times in /proc.
const clockTick = 10 * time.Millisecond

// among returns the living processes of the family that are in pids. A process group with a member
// that is older than the command costs one system call for each further member.
func (f *family) among(pids []int) []relative {
	var in, out []relative
	foreign := map[int]bool{0: true} // by process group; threads of the kernel have 0
	for _, pid := range pids {
		if group, err := syscall.Getpgid(pid); err == nil && foreign[group] && pid != f.group {
			continue
		}
		r, ok := look(pid)
		if !ok {
			continue
		}
		if r.group != f.group && r.began > 0 && r.began+clockTick < f.began {
			foreign[r.group] = true
			continue
		}
		environ, undecided := environOf(pid)
		if reexec.Is(environ, guardRole) {
			continue // the guard must outlive the command
		}
		marked, theirs := isMarked(environ, f.mark)
		if r.theirs = theirs; marked || (f.group > 0 && r.group == f.group) {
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
	for size := 1 << 10; ; size *= 8 {
		b := make([]byte, size)
		if n, err := unix.Pread(fd, b, 0); n < size {
			return b[:max(n, 0)], err
		}
	}
}

// look returns the state of a process. ok is false if the process is dead.
func look(pid int) (r relative, ok bool) {
	text, err := readAtOnce("/proc/" + strconv.Itoa(pid) + "/stat")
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
	const startTime = 19
	if len(fields) > startTime {
		ticks, _ := strconv.ParseInt(fields[startTime], 10, 64)
		r.began = time.Duration(ticks) * clockTick
	}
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

// mayHaveDaemons returns false if no process is left after the end of the command's group. For a short
// command that takes a few system calls instead of a scan.
func (f *family) mayHaveDaemons() bool {
	last := 0
	if text, err := readAtOnce("/proc/loadavg"); err == nil && ops.Awake()-f.began < pidOrderTime {
		last, _ = strconv.Atoi(strings.TrimSpace(string(text[bytes.LastIndexByte(text, ' ')+1:])))
	}
	if last < f.group {
		return true
	}
	// This program adopts orphans, so every daemon is its child or descends from one.
	for pid := f.group + 1; pid <= last; pid++ {
		if isChild(pid) && !isCommand(pid) && isChild(pid) { // again, for a command that has just ended
			return true
		}
	}
	return false
}
