//go:build unix

package work

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// isStdoutClosed reports whether this program was started with a closed stdout, in which case 'queue pop'
// would silently discard items.
//
// The Go runtime replaces a closed stdout with /dev/null opened read-write, so every write succeeds. The
// access mode distinguishes this from a shell's ">/dev/null", which is write-only. Python's
// subprocess.DEVNULL is also read-write and is therefore treated as closed; keeping an item by mistake is
// safer than losing it.
func isStdoutClosed(stdout io.Writer) bool {
	f, ok := stdout.(*os.File)
	if !ok {
		return false
	}

	is, err := f.Stat()
	if err != nil {
		return true
	}
	null, err := os.Stat(os.DevNull)
	if err != nil || !os.SameFile(is, null) {
		return false
	}

	raw, err := f.SyscallConn()
	if err != nil {
		return true
	}
	mode := 0
	// F_GETFL cannot fail for an open file.
	err = raw.Control(func(fd uintptr) { mode, _ = unix.FcntlInt(fd, unix.F_GETFL, 0) })
	return err != nil || mode&unix.O_ACCMODE == unix.O_RDWR
}
