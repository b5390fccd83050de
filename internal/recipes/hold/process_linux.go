package hold

import (
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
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
	// If /proc belongs to another PID namespace, the same number names an unrelated process there.
	self, _ := os.Readlink("/proc/self")
	if self != strconv.Itoa(os.Getpid()) {
		return false
	}

	data, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status") // the process may be gone or hidden
	status := string(data)

	// The state is that of the main thread, which other threads can outlive.
	return strings.Contains(status, "\nState:\tZ") && strings.Contains(status, "\nThreads:\t1\n")
}
