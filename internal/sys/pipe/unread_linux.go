package pipe

import "golang.org/x/sys/unix"

func hasUnread(fd uintptr) bool {
	n, err := unix.IoctlGetInt(int(fd), unix.TIOCINQ)
	return err == nil && n > 0
}
