package localcluster

import (
	"syscall"
	"time"
)

// setTimerSlack lets the kernel end the sleeps of this process's threads, including future ones, up to slack late. It
// has no effect in a program that uses cgo, where the runtime does not know all threads.
func setTimerSlack(slack time.Duration) {
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0) // affects only speed
}
