package wal

import (
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// SyncDir waits until the names in a directory are on disk.
func SyncDir(dir string) error {
	return atomicfile.SyncDir(dir)
}
