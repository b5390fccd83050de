//go:build unix

package atomicfile

import (
	"os"
	"syscall"
)

// ownerOf returns the owner and group of name, if it is a regular file.
func ownerOf(root *os.Root, name string) (uid, gid int, ok bool) {
	if info, err := root.Lstat(name); err == nil && info.Mode().IsRegular() {
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			return int(stat.Uid), int(stat.Gid), true
		}
	}
	return 0, 0, false
}
