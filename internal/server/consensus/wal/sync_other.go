//go:build !linux

package wal

import "os"

// datasync flushes f to disk.
func datasync(f *os.File) error { return f.Sync() }

// preallocate gives f a length of size bytes, which read as zero.
func preallocate(f *os.File, size int64) error { return f.Truncate(size) }
