package wal

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// datasync waits until the data of f is on disk. The length of the file does not change, because reserve has set
// it, so its metadata need no sync.
func datasync(f *os.File) error {
	for {
		if err := unix.Fdatasync(int(f.Fd())); !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}

// preallocate allocates size bytes for f on disk. They read as zero.
func preallocate(f *os.File, size int64) error {
	for {
		err := unix.Fallocate(int(f.Fd()), 0, 0, size)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EOPNOTSUPP):
			return f.Truncate(size) // the file system cannot allocate in advance
		default:
			return os.NewSyscallError("fallocate", err)
		}
	}
}
