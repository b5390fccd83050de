package work

import (
	"context"
	"io"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/await"
)

// awaitPipeDrained returns when all bytes that were written to w have been read, if w is a pipe. If the reader
// closes the pipe before, they are lost, although writing them succeeded.
func awaitPipeDrained(ctx context.Context, w io.Writer) error {
	f, ok := w.(*os.File)
	if !ok {
		return nil
	}
	if info, err := f.Stat(); err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return nil
	}
	raw, err := f.SyscallConn() // Fd would make the file block
	if err != nil {
		return nil
	}
	for pause := 20 * time.Microsecond; ; pause = min(2*pause, 20*time.Millisecond) {
		waits, gone := false, false
		err := raw.Control(func(fd uintptr) { waits, gone = unread(int(fd)) })
		switch {
		case err != nil || !waits:
			return nil
		case gone:
			return syscall.EPIPE
		}
		if !await.Pause(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

// unread reports whether a pipe contains unread bytes, and whether its reader has closed it.
func unread(fd int) (waits, gone bool) {
	n, err := unix.IoctlGetInt(fd, unix.TIOCINQ)
	if err != nil || n == 0 {
		return false, false
	}
	poll := []unix.PollFd{{Fd: int32(fd)}}
	_, err = unix.Poll(poll, 0)
	return true, err == nil && poll[0].Revents&unix.POLLERR != 0
}
