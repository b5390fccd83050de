//go:build linux || darwin

package localcluster

import (
	"net"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// supported returns nil: this system can run local clusters.
func supported() error { return nil }

// inheritsFiles is true because a child process can inherit descriptors other than the standard streams.
const inheritsFiles = true

// detachAttrs returns the attributes that start a supervisor in a new session, detached from the caller's
// terminal.
func detachAttrs() []*syscall.SysProcAttr { return []*syscall.SysProcAttr{{Setsid: true}} }

// terminate sends SIGTERM.
func terminate(p *process) error { return p.cmd.Process.Signal(syscall.SIGTERM) }

// suspend sends SIGSTOP, which a process cannot ignore.
func suspend(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }

// resumeProcess sends SIGCONT.
func resumeProcess(p *os.Process) error { return p.Signal(syscall.SIGCONT) }

// peerUID returns the user id of the process at the other end of a Unix socket.
func peerUID(c *net.UnixConn) (uid int, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	if e := raw.Control(func(fd uintptr) { uid, err = socketPeerUID(int(fd)) }); e != nil {
		return 0, e
	}
	return uid, err
}

// closeInherited closes the file descriptors inherited from the caller's shell, so that a long-lived
// supervisor does not hold the caller's pipes or file locks. Go opens all of its own descriptors with
// close-on-exec, so a descriptor without that flag was inherited.
func closeInherited() {
	dir, err := os.Open("/dev/fd")
	if err != nil {
		return // the descriptors cannot be listed
	}
	names, _ := dir.Readdirnames(-1) // after an error, close those that were listed
	_ = dir.Close()

	for _, name := range names {
		fd, err := strconv.Atoi(name)
		if err != nil || fd <= 2 {
			continue
		}
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && flags&unix.FD_CLOEXEC == 0 {
			_ = unix.Close(fd)
		}
	}
}
