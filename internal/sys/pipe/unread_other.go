//go:build !linux && !darwin

package pipe

// hasUnread always returns false, because detecting unread bytes in a pipe is not supported on this system.
func hasUnread(uintptr) bool { return false }
