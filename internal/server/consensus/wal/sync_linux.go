package wal

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// datasync flushes the data of f to disk with fdatasync. That is cheaper than fsync because segments are
// preallocated, so a write does not normally change the file's size.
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
