//go:build unix && !darwin

package watchdog

import "syscall"

// isSignalDenied reports whether this process may not signal a process, or for a negative pid a group.
func isSignalDenied(pid int) bool { return syscall.Kill(pid, 0) == syscall.EPERM }
