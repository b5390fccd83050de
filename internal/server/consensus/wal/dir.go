package wal

import (
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// SyncDir flushes a directory's entries to disk.
func SyncDir(dir string) error {
	return atomicfile.SyncDir(dir)
}
