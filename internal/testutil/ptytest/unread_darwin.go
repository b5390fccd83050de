package ptytest

// ioctlUnreadBytes is FIONREAD, the ioctl that returns the number of unread bytes.
const ioctlUnreadBytes = 0x4004667f
