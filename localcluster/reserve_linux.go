package localcluster

import (
	"io"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// reservedPort is a socket that is bound but does not listen: connections to its port are refused, and no other
// process can listen on it.
type reservedPort int

// reservePort reserves the port of a stopped server. Otherwise another program, or another cluster of this user,
// could listen on it, and get this cluster's clients.
func reservePort(addr string) (io.Closer, error) {
	a, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return nil, err
	}

	family, at := socketAddress(a)
	syscall.ForkLock.RLock()
	fd, err := unix.Socket(family, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, err
	}
	p := reservedPort(fd)

	// The stopped server's connections stay in TIME_WAIT for a minute, so binding the port needs
	// SO_REUSEADDR. The option is cleared afterwards, because it would also let other programs listen on the
	// port.
	err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	if err == nil {
		err = unix.Bind(fd, at)
	}
	if err == nil {
		err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 0)
	}
	if err != nil {
		_ = p.Close()
		return nil, err
	}

	return p, nil
}

func socketAddress(a *net.TCPAddr) (family int, at unix.Sockaddr) {
	if v4 := a.IP.To4(); v4 != nil {
		return unix.AF_INET, &unix.SockaddrInet4{Port: a.Port, Addr: [4]byte(v4)}
	}
	return unix.AF_INET6, &unix.SockaddrInet6{Port: a.Port, Addr: [16]byte(a.IP)}
}

// Close releases the port.
func (p reservedPort) Close() error { return unix.Close(int(p)) }
