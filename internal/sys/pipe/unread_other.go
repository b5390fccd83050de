//go:build !linux && !darwin

package pipe

// hasUnread returns false: this system cannot tell.
func hasUnread(uintptr) bool { return false }
