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

// inheritsFiles says that a process inherits only its standard streams.
const inheritsFiles = false

// waysToDetach starts a supervisor with a hidden console, and outside the job of its caller if that job allows it:
// terminals and CI runners kill a job with their window or step.
func waysToDetach() []*syscall.SysProcAttr {
	const apart = windows.CREATE_NO_WINDOW | windows.CREATE_NEW_PROCESS_GROUP
	return []*syscall.SysProcAttr{{CreationFlags: apart | windows.CREATE_BREAKAWAY_FROM_JOB}, {CreationFlags: apart}}
}

// enterJob puts this process in a job that ends with it, and that its children are born into.
var enterJob = sync.OnceValue(func() error {
	job, err := winproc.NewJob()
	if err != nil {
		return err
	}
	return job.Add(os.Getpid())
})

// endWithSupervisor makes the system kill a server when its supervisor ends, even a suspended server.
func endWithSupervisor(*exec.Cmd, bool) error { return enterJob() }

// terminate ends the input of an embedded server, which then stops. Java has no such way, and is killed.
func terminate(p *process) error {
	if p.control == nil {
		return p.cmd.Process.Kill()
	}
	return p.stdin.Close()
}

func suspend(p *os.Process) error       { return winproc.Suspend(p.Pid) }
func resumeProcess(p *os.Process) error { return winproc.Resume(p.Pid) }

// isSuspended returns true: this system does not report it.
func isSuspended(int) bool { return true }

// closeInherited does nothing: Go passes a child only the handles that are named.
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
