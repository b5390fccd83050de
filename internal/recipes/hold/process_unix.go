//go:build unix

package hold

import (
	"fmt"
	"syscall"
	"time"
)

// pollInterval is how often a process is polled when the OS cannot report its exit.
const pollInterval = 100 * time.Millisecond

// Lives reports whether a process with the given PID exists.
func Lives(pid int) bool { return pid > 0 && syscall.Kill(pid, 0) != syscall.ESRCH }

// pollExit returns a channel that is closed when process pid exits.
func pollExit(pid int) (<-chan struct{}, error) {
	if !Lives(pid) {
		return nil, fmt.Errorf("there is no process %d", pid)
	}
	ended := make(chan struct{})
	go func() { // runs until process pid exits
		defer close(ended)
		for Lives(pid) && !isZombie(pid) {
			time.Sleep(pollInterval)
		}
	}()
	return ended, nil
}
