package localcluster

import (
	"io"
	"net"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"golang.org/x/sys/windows"

	"github.com/zooctl/zooctl/internal/sys/winproc"
)

// supported returns nil: this system can run local clusters.
func supported() error { return nil }

// inheritsFiles is false because a child process inherits only the standard streams.
const inheritsFiles = false

// detachAttrs returns the attributes to try, in order, when starting a supervisor. Both hide its console. The
// first also breaks away from the caller's job object, which may forbid that. Terminals and CI runners kill
// their job object when the window closes or the step finishes.
func detachAttrs() []*syscall.SysProcAttr {
	const detachFlags = windows.CREATE_NO_WINDOW | windows.CREATE_NEW_PROCESS_GROUP
	return []*syscall.SysProcAttr{{CreationFlags: detachFlags | windows.CREATE_BREAKAWAY_FROM_JOB}, {CreationFlags: detachFlags}}
}

// enterJobObject puts this process in a job object that its children inherit and that is terminated when this
// process exits.
var enterJobObject = sync.OnceValue(func() error {
	job, err := winproc.NewJob()
	if err != nil {
		return err
	}
	return job.Add(os.Getpid())
})

// exitWithSupervisor makes Windows kill a server, even a suspended one, when its supervisor exits.
func exitWithSupervisor(*exec.Cmd, bool) error { return enterJobObject() }

// terminate stops an embedded server by closing its stdin. A Java server has no such mechanism and is killed.
func terminate(p *process) error {
	if p.control == nil {
		return p.cmd.Process.Kill()
	}
	return p.stdin.Close()
}

func suspend(p *os.Process) error       { return winproc.Suspend(p.Pid) }
func resumeProcess(p *os.Process) error { return winproc.Resume(p.Pid) }

// isSuspended always returns true, because Windows does not report whether a process is suspended.
func isSuspended(int) bool { return true }

// closeInherited does nothing, because Go passes a child only explicitly listed handles.
func closeInherited() {}

// reservedPort is a socket that is bound but does not listen.
type reservedPort windows.Handle

// reservePort reserves the port of a stopped server, so that no other program gets this cluster's clients.
func reservePort(addr string) (io.Closer, error) {
	a, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return nil, err
	}

	var family int32 = windows.AF_INET6
	var at windows.Sockaddr = &windows.SockaddrInet6{Port: a.Port, Addr: [16]byte(a.IP.To16())}
	if v4 := a.IP.To4(); v4 != nil {
		family, at = windows.AF_INET, &windows.SockaddrInet4{Port: a.Port, Addr: [4]byte(v4)}
	}

	socket, err := windows.WSASocket(family, windows.SOCK_STREAM, 0, nil, 0, windows.WSA_FLAG_NO_HANDLE_INHERIT)
	if err != nil {
		return nil, err
	}
	if err := windows.Bind(socket, at); err != nil {
		_ = windows.Closesocket(socket)
		return nil, err
	}
	return reservedPort(socket), nil
}

// Close releases the port.
func (p reservedPort) Close() error { return windows.Closesocket(windows.Handle(p)) }
