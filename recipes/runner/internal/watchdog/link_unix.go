//go:build unix

package watchdog

import (
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
)

// maxFiles is the maximum number of file descriptors in a message.
const maxFiles = 4

// syscallMu serializes the sendmsg and recvmsg calls of all links. They do not block, but on a busy machine
// they can take long enough for Go to start another thread for each one. Go crashes if the process limit
// forbids that.
var syscallMu sync.Mutex

// Link is one end of the socket between a watchdog and the process that owns it. One goroutine may send while
// another receives.
type Link struct {
	file       *os.File
	raw        syscall.RawConn
	received   codec // bytes and descriptors that were received but not yet decoded
	sendBuffer []byte
}

// NewLink returns the owner's end of a new link and the descriptor of the watchdog's end. The link can buffer
// a message of firstSize bytes before the watchdog starts reading.
func NewLink(firstSize int) (ours *Link, theirs int, err error) {
	syscall.ForkLock.RLock() // macOS cannot set close-on-exec atomically
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fds[0])
		syscall.CloseOnExec(fds[1])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, 0, err
	}

	const leastBuffer = 8 << 10 // the default on macOS
	if firstSize > leastBuffer/2 {
		// This is best effort. Linux's default buffer is normally large enough.
		_ = syscall.SetsockoptInt(fds[0], syscall.SOL_SOCKET, syscall.SO_SNDBUF, firstSize+128<<10)
		_ = syscall.SetsockoptInt(fds[1], syscall.SOL_SOCKET, syscall.SO_RCVBUF, firstSize+128<<10)
	}
	return openLink(fds[0]), fds[1], nil
}

func openLink(fd int) *Link {
	_ = syscall.SetNonblock(fd, true) // a bad descriptor fails at its first use
	l := &Link{file: os.NewFile(uintptr(fd), "guard"), received: codec{decoding: true}}
	l.raw, _ = l.file.SyscallConn() // fails only for nil
	return l
}

// Close closes the link and unblocks Receive.
func (l *Link) Close() error { return l.file.Close() }

func (l *Link) closeForWriting() {
	_ = l.raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_WR) }) // it may be closed
}

// Send writes a message. Its file descriptors are passed with SCM_RIGHTS, and stay open in this process.
func (l *Link) Send(m Message) error {
	c := codec{data: append(l.sendBuffer[:0], make([]byte, intFieldSize)...)}
	m.encodeOrDecode(&c)
	l.sendBuffer = c.data
	(&codec{data: c.data[:0]}).length(len(c.data))

	var rights []byte
	if len(c.fds) > 0 {
		rights = syscall.UnixRights(c.fds...)
	}

	var syscallErr error
	err := l.raw.Write(func(fd uintptr) bool {
		syscallMu.Lock()
		defer syscallMu.Unlock()
		for len(c.data) > 0 && syscallErr == nil {
			switch n, err := syscall.SendmsgN(int(fd), c.data, rights, nil, noSigpipe); err {
			case nil:
				c.data, rights = c.data[n:], nil
			case syscall.EAGAIN:
				return false
			case syscall.EINTR:
			default:
				syscallErr = err
			}
		}
		return true
	})
	if err != nil {
		return err
	}
	return syscallErr
}

// Receive reads the next message into m. It returns io.EOF once the peer has closed the link or exited. On
// Linux it returns ECONNRESET instead if the peer left data unread.
func (l *Link) Receive(m Message) error {
	for !l.hasMessage() {
		if err := l.read(); err != nil {
			return err
		}
	}
	l.received.length(0)
	m.encodeOrDecode(&l.received)
	return nil
}

func (l *Link) hasMessage() bool {
	peek := l.received
	return len(peek.data) >= intFieldSize && len(l.received.data) >= peek.length(0)
}

func (l *Link) read() error {
	c := &l.received
	if cap(c.data)-len(c.data) < 1<<10 {
		c.data = slices.Grow(c.data, 16<<10)
	}

	control := make([]byte, syscall.CmsgSpace(4*maxFiles))
	var n, controlSize int
	var syscallErr error
	err := l.raw.Read(func(fd uintptr) bool {
		syscallMu.Lock()
		defer syscallMu.Unlock()
		for syscallErr = syscall.EINTR; syscallErr == syscall.EINTR; {
			n, controlSize, _, _, syscallErr = syscall.Recvmsg(int(fd), c.data[len(c.data):cap(c.data)], control, closeOnExec)
		}
		return syscallErr != syscall.EAGAIN
	})
	switch {
	case err != nil:
		return err
	case syscallErr != nil:
		return syscallErr
	case n == 0:
		return io.EOF
	}

	c.data = c.data[:len(c.data)+n]

	// Control messages from the kernel are well formed, so parsing cannot fail.
	messages, _ := syscall.ParseSocketControlMessage(control[:controlSize])
	for i := range messages {
		fds, _ := syscall.ParseUnixRights(&messages[i])
		for _, fd := range fds {
			syscall.CloseOnExec(fd)
		}
		c.fds = append(c.fds, fds...)
	}
	return nil
}
