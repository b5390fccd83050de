package hold

import (
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/procfs"
)

// Ended returns a channel that is closed when process pid exits.
func Ended(pid int) (<-chan struct{}, error) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return pollExit(pid) // a kernel before 5.3, or no such process
	}

	ended := make(chan struct{})
	go func() { // runs until process pid exits
		defer close(ended)
		defer func() { _ = unix.Close(fd) }()
		for {
			_, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, -1)
			if err != unix.EINTR {
				return
			}
		}
	}()
	return ended, nil
}

// isZombie reports whether /proc shows that a process has exited but has not been reaped.
func isZombie(pid int) bool {
	stat, _ := procfs.ReadStat(pid) // the process may be gone or hidden
	return stat.IsZombie()
}
