//go:build !race

package relay

import (
	"io"
	"net"
	"syscall"
	"unsafe"
)

// socket reads and writes a TCP connection without telling Go's scheduler of each system call. The calls never
// block, but a relay makes little else, and the scheduler would wake its monitor and hand threads over for them: a
// quarter of the relay's processor time. The race detector needs the ordinary calls, by which it orders goroutines.
type socket struct {
	raw           syscall.RawConn
	reads, writes transfer
}

// transfer is the system call of one direction.
type transfer struct {
	call    uintptr
	buf     []byte
	done    int
	errno   syscall.Errno
	attempt func(fd uintptr) bool // allocated once
}

// streamOf returns the fastest way to the bytes of a connection. One goroutine may read while another writes.
func streamOf(conn net.Conn) io.ReadWriter {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	s := &socket{raw: raw, reads: transfer{call: syscall.SYS_READ}, writes: transfer{call: syscall.SYS_WRITE}}
	s.reads.attempt, s.writes.attempt = s.reads.try, s.writes.try
	return s
}

// try returns false if the socket is not ready.
func (t *transfer) try(fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(t.call, fd, uintptr(unsafe.Pointer(&t.buf[0])), uintptr(len(t.buf))) //nolint:gosec // as package syscall does
		if errno != syscall.EINTR {
			t.done, t.errno = int(n), errno //nolint:gosec // at most len(buf), unless errno is set
			return errno != syscall.EAGAIN
		}
	}
}

// run moves some bytes of buf, which is not empty. whenReady is the Read or Write of the socket.
func (t *transfer) run(whenReady func(func(uintptr) bool) error, buf []byte) (int, error) {
	t.buf = buf
	err := whenReady(t.attempt)
	t.buf = nil
	switch {
	case err != nil:
		return 0, err
	case t.errno != 0:
		return 0, t.errno
	case t.done == 0:
		return 0, io.EOF
	}
	return t.done, nil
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
