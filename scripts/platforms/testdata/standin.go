// Package standin emulates macOS system calls on Linux, so that the macOS code can be tested there.
package standin

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

var off = strings.Contains(os.Getenv("MACOS_STANDIN_WITHOUT"), "poll")

// Poll emulates poll(2) in XNU, the macOS kernel, which implements it with kqueue. Unlike Linux, XNU ignores a
// descriptor with no requested events, does not report a hangup on an empty named pipe, and reports POLLNVAL
// for /dev/tty.
func Poll(fds []unix.PollFd, milliseconds int) (int, error) {
	if off {
		return unix.Poll(fds, milliseconds)
	}
	for i := range fds {
		if fds[i].Revents = 0; fds[i].Events != 0 && isDevTTY(int(fds[i].Fd)) {
			fds[i].Revents = unix.POLLNVAL
			return 1, nil
		}
	}
	own := slices.Clone(fds)
	for i := range own {
		if own[i].Events == 0 {
			own[i].Fd = -1
		}
	}
	end := time.Now().Add(time.Duration(milliseconds) * time.Millisecond)
	for {
		seen, err := unix.Poll(own, milliseconds)
		ready := 0
		for i, fd := range own {
			if fd.Revents == unix.POLLHUP && isNamedPipe(int(fd.Fd)) {
				fd.Revents = 0
			}
			if fds[i].Revents = fd.Revents; fd.Revents != 0 {
				ready++
			}
		}
		if err != nil {
			return seen, err
		}
		if seen == 0 || ready > 0 || (milliseconds >= 0 && !time.Now().Before(end)) {
			return ready, nil
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func isNamedPipe(fd int) bool {
	var file unix.Stat_t
	var system unix.Statfs_t
	return unix.Fstat(fd, &file) == nil && file.Mode&unix.S_IFMT == unix.S_IFIFO &&
		unix.Fstatfs(fd, &system) == nil && system.Type != unix.PIPEFS_MAGIC
}

func isDevTTY(fd int) bool {
	var file unix.Stat_t
	return unix.Fstat(fd, &file) == nil && file.Mode&unix.S_IFMT == unix.S_IFCHR && file.Rdev == unix.Mkdev(5, 0)
}

// Fstat reports the number of unread bytes as the size of a pipe, as XNU does. The size is zero once the read
// end is closed.
func Fstat(fd int, file *unix.Stat_t) error {
	err := unix.Fstat(fd, file)
	if err == nil && file.Mode&unix.S_IFMT == unix.S_IFIFO {
		fds := []unix.PollFd{{Fd: int32(fd)}}
		if _, _ = unix.Poll(fds, 0); fds[0].Revents&unix.POLLERR == 0 {
			unread, _ := unix.IoctlGetInt(fd, unix.TIOCINQ)
			file.Size = int64(unread)
		}
	}
	return err
}

// Bind binds fd and silently drops incoming connection attempts, as XNU does until listen(2) is called. Linux
// would refuse them.
func Bind(fd int, at unix.Sockaddr) error {
	drop := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	return errors.Join(unix.Bind(fd, at), unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &drop), unix.Listen(fd, 1))
}

// KinfoProc holds the fields of the macOS kinfo_proc structure that zooctl uses.
type KinfoProc struct {
	Proc struct {
		P_pid       int32
		P_flag      int32
		P_comm      [17]byte
		P_starttime unix.Timeval
	}
	Eproc  struct{ Ppid, Pgid int32 }
	zombie bool
}

// SysctlKinfoProcSlice lists processes from /proc. It supports only "kern.proc.all", "kern.proc.pgrp" and
// "kern.proc.pid".
func SysctlKinfoProcSlice(name string, group ...int) (members []KinfoProc, err error) {
	if name == "kern.proc.pid" {
		p, _ := inspect(strconv.Itoa(group[0]))
		return []KinfoProc{p}, nil
	}
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		if p, exists := inspect(entry.Name()); exists && (name == "kern.proc.all" || int(p.Eproc.Pgid) == group[0]) {
			members = append(members, p)
		}
	}
	if name == "kern.proc.all" {
		reaper := reaperOfOrphans()
		for i := range members {
			if members[i].Eproc.Ppid == reaper {
				members[i].Eproc.Ppid = 1
			}
		}
	}
	return members, err
}

// inspect reads /proc/PID/stat. The process start time is rounded up to the next clock tick.
func inspect(pid string) (p KinfoProc, exists bool) {
	stat, _ := os.ReadFile("/proc/" + pid + "/stat")
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	id, err := strconv.Atoi(pid)
	if err != nil || len(fields) < 20 {
		return p, false
	}
	copy(p.Proc.P_comm[:16], stat[bytes.IndexByte(stat, '(')+1:bytes.LastIndexByte(stat, ')')])
	parent, _ := strconv.Atoi(fields[1])
	group, _ := strconv.Atoi(fields[2])
	const forkNoExec, calledExec = 0x40, 0x4000 // PF_FORKNOEXEC on Linux, and P_EXEC on macOS
	if flags, _ := strconv.Atoi(fields[6]); flags&forkNoExec == 0 {
		p.Proc.P_flag = calledExec
	}
	ticks, _ := strconv.ParseInt(fields[19], 10, 64)
	var uptime unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime)
	p.Proc.P_starttime = unix.NsecToTimeval(time.Now().UnixNano() - uptime.Nano() + (ticks+1)*int64(10*time.Millisecond))
	p.Proc.P_pid, p.Eproc.Ppid, p.Eproc.Pgid, p.zombie = int32(id), int32(parent), int32(group), fields[0] == "Z"
	return p, true
}

// reaperOfOrphans returns the PID of the process that adopts orphans. On macOS this is always launchd (PID 1),
// but on Linux any ancestor can be a subreaper.
func reaperOfOrphans() int32 {
	out, _ := exec.Command("/bin/sh", "-c", "sleep 60 >/dev/null 2>&1 & echo $!").Output()
	orphan, exists := inspect(strings.TrimSpace(string(out)))
	if exists {
		_ = unix.Kill(int(orphan.Proc.P_pid), unix.SIGKILL)
	}
	return orphan.Eproc.Ppid
}

// Kill is like unix.Kill, but signal 0 fails with EPERM if a process group contains only zombies, as on macOS.
func Kill(pid int, s unix.Signal) error {
	err := unix.Kill(pid, s)
	if err == nil && pid < -1 && s == 0 {
		if members, _ := SysctlKinfoProcSlice("kern.proc.pgrp", -pid); !slices.ContainsFunc(members, func(p KinfoProc) bool { return !p.zombie }) {
			return unix.EPERM
		}
	}
	return err
}

// Stop sends SIGSTOP to a child and waits until all its threads have stopped. XNU suspends the threads before
// kill(2) returns, whereas Linux stops them asynchronously.
func Stop(child *os.Process) error {
	if err := child.Signal(unix.SIGSTOP); err != nil {
		return err
	}
	for {
		err := unix.Waitid(unix.P_PID, child.Pid, new(unix.Siginfo), unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return nil // the child may have exited
		}
	}
}
