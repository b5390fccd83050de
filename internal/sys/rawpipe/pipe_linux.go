package rawpipe

import "syscall"

// New returns the read and write ends of a close-on-exec pipe.
func New() (ends [2]int, err error) {
	err = syscall.Pipe2(ends[:], syscall.O_CLOEXEC)
	return ends, err
}
