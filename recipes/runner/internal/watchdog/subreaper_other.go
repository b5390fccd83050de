//go:build unix && !linux

package watchdog

import "syscall"

// SupportsParallelJobs reports whether one watchdog can run jobs in parallel. That needs Linux subreapers.
const SupportsParallelJobs = false

type subreaper struct {
	pid    int
	events chan subreaperEvent
}

func startSubreaper(Job) (*subreaper, error) { return nil, syscall.ENOSYS }
func (*subreaper) hasRoomFor(Job) bool       { return false }
func (*subreaper) startJob(Job)              {}
func (*subreaper) isAlive() bool             { return false }
func (*subreaper) stop()                     {}
