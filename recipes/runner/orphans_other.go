//go:build unix && !linux

package runner

import "syscall"

// orphanTracker is a stub, because adopting orphaned processes is implemented only on Linux.
type orphanTracker struct{}

func adoptOrphans(string, bool) *orphanTracker { return nil }
func (*orphanTracker) setNoWatchdog(int)       {}
func (*orphanTracker) stopTracking()           {}
func (*orphanTracker) children() []int         { return nil }
func (*orphanTracker) lacksProcfs() bool       { return false }

func awaitProcessExit(int) {}

func forkAsSubreaper(path string, argv []string, attr *syscall.ProcAttr) (pid int, err error) {
	return syscall.ForkExec(path, argv, attr)
}

func startChild(start func() (pid int, err error)) (int, error) { return start() }
func forgetChild(int)                                           {}

// hasLowProcessLimit returns false: only Linux counts threads against the process limit.
func hasLowProcessLimit() bool { return false }

func hasRoomForThreads(int) bool { return true }
