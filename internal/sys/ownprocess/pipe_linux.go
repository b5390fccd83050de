package ownprocess

import "syscall"

// RawPipe returns the read and write ends of a blocking, close-on-exec pipe.
func RawPipe() (ends [2]int, err error) {
	err = syscall.Pipe2(ends[:], syscall.O_CLOEXEC)
	return ends, err
}
