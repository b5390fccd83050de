//go:build unix && !linux

package rawpipe

import "syscall"

// New returns the read and write ends of a close-on-exec pipe.
func New() (ends [2]int, err error) {
	syscall.ForkLock.RLock() // macOS cannot set close-on-exec atomically
	defer syscall.ForkLock.RUnlock()
	if err = syscall.Pipe(ends[:]); err == nil {
		syscall.CloseOnExec(ends[0])
		syscall.CloseOnExec(ends[1])
	}
	return ends, err
}
