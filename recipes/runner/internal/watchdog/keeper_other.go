//go:build unix && !linux

package watchdog

import "syscall"

// CanShare says whether a guard can run jobs side by side. Its keepers need Linux.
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
