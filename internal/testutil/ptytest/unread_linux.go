package ptytest

import "golang.org/x/sys/unix"

// ioctlUnreadBytes is the ioctl that returns the number of unread bytes.
const ioctlUnreadBytes = unix.TIOCINQ
