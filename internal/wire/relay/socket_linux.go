//go:build !race

package relay

import (
	"io"
	"net"
	"syscall"
	"unsafe"
)

// socket reads and writes a TCP connection with raw system calls, bypassing the Go scheduler. This is safe
// because the calls never block. With ordinary calls, waking sysmon and handing off threads takes a quarter
// of the relay's CPU time. Race builds use the ordinary calls, because the race detector derives goroutine
// ordering from them.
type socket struct {
	raw           syscall.RawConn
	reads, writes syscallState
}

// syscallState holds the system call state for one direction.
type syscallState struct {
	syscallNumber uintptr
	buf           []byte
	transferred   int
	errno         syscall.Errno
	attempt       func(fd uintptr) bool // the trySyscall method value, cached to avoid allocations
}

// streamOf returns the fastest available io.ReadWriter for conn. One goroutine may read while another writes.
func streamOf(conn net.Conn) io.ReadWriter {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	s := &socket{raw: raw, reads: syscallState{syscallNumber: syscall.SYS_READ}, writes: syscallState{syscallNumber: syscall.SYS_WRITE}}
	s.reads.attempt, s.writes.attempt = s.reads.trySyscall, s.writes.trySyscall
	return s
}

// trySyscall performs the read or write and stores the result in s. It returns false if the socket is not
// ready.
func (s *syscallState) trySyscall(fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(s.syscallNumber, fd, uintptr(unsafe.Pointer(&s.buf[0])), uintptr(len(s.buf))) //nolint:gosec // as package syscall does
		if errno != syscall.EINTR {
			s.transferred, s.errno = int(n), errno //nolint:gosec // at most len(buf), unless errno is set
			return errno != syscall.EAGAIN
		}
	}
}

// run performs one read or write with buf, which must not be empty. whenReady is the RawConn's Read or Write
// method.
func (s *syscallState) run(whenReady func(func(uintptr) bool) error, buf []byte) (int, error) {
	s.buf = buf
	err := whenReady(s.attempt)
	s.buf = nil

	switch {
	case err != nil:
		return 0, err
	case s.errno != 0:
		return 0, s.errno
	case s.transferred == 0:
		return 0, io.EOF
	}
	return s.transferred, nil
}

func (s *socket) Read(buf []byte) (int, error) {
	if len(buf) == 0 {
		return 0, nil
	}
	return s.reads.run(s.raw.Read, buf)
}

func (s *socket) Write(buf []byte) (written int, err error) {
	for written < len(buf) {
		n, err := s.writes.run(s.raw.Write, buf[written:])
		if err != nil {
			return written, err
		}
		written += n
	}
	return written, nil
}
