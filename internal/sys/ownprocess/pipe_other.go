//go:build unix && !linux

package ownprocess

import "syscall"

// RawPipe returns the read and write ends of a blocking, close-on-exec pipe.
func RawPipe() (ends [2]int, err error) {
	syscall.ForkLock.RLock() // macOS cannot set close-on-exec atomically
	defer syscall.ForkLock.RUnlock()
	if err = syscall.Pipe(ends[:]); err == nil {
		syscall.CloseOnExec(ends[0])
		syscall.CloseOnExec(ends[1])
	}
	return ends, err
}
