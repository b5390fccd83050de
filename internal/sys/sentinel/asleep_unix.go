//go:build unix

package sentinel

import (
	"strconv"
	"sync"
	"syscall"
)

// hasOwnProcfs reports whether Linux's /proc is mounted and belongs to this program's PID namespace.
var hasOwnProcfs = sync.OnceValue(func() bool {
	var self [32]byte
	n, err := syscall.Readlink("/proc/self", self[:])
	return err == nil && string(self[:n]) == strconv.Itoa(syscall.Getpid())
})

// isAsleep reports whether /proc shows that a shell sentinel is waiting for input. A signal wakes the sentinel before
// the sender's call returns, so a sentinel that is asleep has none pending.
func (s *Sentinel) isAsleep() bool {
	if !hasOwnProcfs() {
		return false
	}

	pid := strconv.Itoa(s.PID)
	fd, err := syscall.Open("/proc/"+pid+"/stat", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer closeFDs(fd)

	want := pid + " (sh) S"
	got := make([]byte, len(want))
	n, err := syscall.Read(fd, got)
	return err == nil && string(got[:n]) == want
}
