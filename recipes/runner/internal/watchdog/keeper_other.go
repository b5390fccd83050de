//go:build unix && !linux

package watchdog

import "syscall"

// CanShare reports whether one watchdog can run jobs in parallel. That needs Linux subreapers.
const CanShare = false

type keeper struct {
	pid    int
	events chan event
}

func startKeeper(Job) (*keeper, error) { return nil, syscall.ENOSYS }
func (*keeper) hasRoomFor(Job) bool    { return false }
func (*keeper) order(Job)              {}
func (*keeper) lives() bool            { return false }
func (*keeper) stop()                  {}
