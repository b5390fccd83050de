package pipe

import "golang.org/x/sys/unix"

// hasUnread reports whether the pipe contains unread bytes. It returns false once the read end is closed,
// because macOS then discards the bytes.
func hasUnread(fd uintptr) bool {
	var pipe unix.Stat_t
	return unix.Fstat(int(fd), &pipe) == nil && pipe.Size > 0
}
