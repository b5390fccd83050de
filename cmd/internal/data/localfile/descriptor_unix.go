//go:build unix

package localfile

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// dupDescriptor returns a file that shares its offset with fd. Reopening the file by name would start at offset
// 0.
func dupDescriptor(fd int, name string) (*os.File, error) {
	other, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(other), name), nil
}
