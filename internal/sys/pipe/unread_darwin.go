package pipe

import "golang.org/x/sys/unix"

// hasUnread is false once the reader has gone: macOS frees the bytes with the reading end.
func hasUnread(fd uintptr) bool {
	var pipe unix.Stat_t
	return unix.Fstat(int(fd), &pipe) == nil && pipe.Size > 0
}
