// Package pipe checks, without writing, whether a pipe's reader has closed it or has read all its data.
package pipe

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// ReaderIsGone reports whether out is a pipe or socket that its reader has closed.
func ReaderIsGone(out io.Writer) (gone bool) {
	withDescriptor(out, func(fd uintptr) { gone = readerIsGone(fd) })
	return gone
}

// IsBroken reports whether err comes from a write to a pipe that has no reader. A connection that a server has closed
// also fails with EPIPE, but does not count. An inherited socket does, because it is an *os.File.
func IsBroken(err error) bool {
	if _, isConnection := errors.AsType[*net.OpError](err); isConnection {
		return false
	}
	return errors.Is(err, syscall.EPIPE) || isBroken(err)
}

// AwaitDrained waits until all bytes written to out have been read, if out is a pipe. If the reader closes
// the pipe first, the bytes are lost although the write succeeded. That is reported as EPIPE, but only on
// Linux.
func AwaitDrained(ctx context.Context, out io.Writer) error {
	f, ok := out.(*os.File)
	if !ok {
		return nil
	}
	if info, err := f.Stat(); err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return nil
	}

	for pause := 20 * time.Microsecond; ; pause = min(2*pause, 20*time.Millisecond) {
		unread, gone := false, false
		withDescriptor(f, func(fd uintptr) {
			// Check for the reader first. Otherwise a reader that drains and closes the pipe between the checks would
			// appear to have lost data.
			gone = readerIsGone(fd)
			unread = hasUnread(fd)
		})

		switch {
		case !unread:
			return nil
		case gone:
			return syscall.EPIPE
		case !await.Sleep(ctx, pause):
			return context.Cause(ctx)
		}
	}
}

// withDescriptor calls use with out's file descriptor. It does nothing unless out is an open *os.File.
func withDescriptor(out io.Writer, use func(fd uintptr)) {
	if file, ok := out.(*os.File); ok {
		if raw, err := file.SyscallConn(); err == nil { // file.Fd would put the descriptor in blocking mode
			_ = raw.Control(use) // fails if the file is closed
		}
	}
}
