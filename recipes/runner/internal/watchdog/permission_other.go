//go:build unix && !darwin

package watchdog

import "syscall"

// isSignalDenied reports whether this process lacks permission to signal pid. A negative pid means a process
// group.
func isSignalDenied(pid int) bool { return syscall.Kill(pid, 0) == syscall.EPERM }
