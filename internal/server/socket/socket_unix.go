//go:build unix

package socket

import (
	"errors"
	"io"
	"net"
	"runtime"
	"syscall"
)

// TryWriter returns a function that writes as many bytes as nc accepts without blocking. It returns nil if nc
// is not a socket.
func TryWriter(nc net.Conn) func([]byte) (int, error) {
	rc := rawConn(nc)
	if rc == nil {
		return nil
	}

	return func(b []byte) (n int, err error) {
		cerr := rc.Write(func(fd uintptr) bool {
			n, err = write(fd, b)
			return true // do not wait for the socket to become writable
		})
		switch {
		case cerr != nil:
			return 0, cerr
		case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.EINTR):
			return max(n, 0), nil
		}
		return max(n, 0), err
	}
}

// Reader returns a reader for nc that has less overhead than nc.Read, or nc itself if it is not a socket. The
// reader is not safe for concurrent use.
func Reader(nc net.Conn) io.Reader {
	rc := rawConn(nc)
	if rc == nil {
		return nc
	}
	r := &reader{rc: rc}
	r.tryReadFunc = r.tryRead
	return r
}

type reader struct {
	rc          syscall.RawConn
	tryReadFunc func(fd uintptr) bool // r.tryRead, cached to avoid an allocation on each Read

	buf []byte // the buffer of the current Read
	n   int    // number of bytes that tryRead stored in buf
	err error
}

func (r *reader) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}

	r.buf = b
	err := r.rc.Read(r.tryReadFunc)
	r.buf = nil

	switch {
	case err != nil:
		return 0, err
	case r.err != nil:
		return 0, r.err
	case r.n == 0:
		return 0, io.EOF
	case r.n == len(b):
		runtime.Gosched() // more data is likely waiting; let other connections run first
	}
	return r.n, nil
}

// tryRead performs one non-blocking read. If no data is available it returns false, and the runtime calls it
// again when the socket becomes readable.
func (r *reader) tryRead(fd uintptr) bool {
	for {
		r.n, r.err = read(fd, r.buf)
		if !errors.Is(r.err, syscall.EINTR) {
			return !errors.Is(r.err, syscall.EAGAIN)
		}
	}
}

// rawConn returns the raw connection underlying nc, or nil if nc is not a plain socket.
func rawConn(nc net.Conn) syscall.RawConn {
	sc, ok := nc.(syscall.Conn)
	if !ok {
		return nil
	}
	rc, err := sc.SyscallConn()
	if err != nil {
		return nil
	}
	return rc
}
