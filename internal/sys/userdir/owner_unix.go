//go:build unix

package userdir

import (
	"io/fs"
	"syscall"
)

// Owner returns the user id of a file's owner.
func Owner(info fs.FileInfo) (uid int, known bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, false
	}
	return int(stat.Uid), true
}
