//go:build !linux

package ownprocess

import (
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

// Raise terminates the program with signal s. It returns if s cannot be sent.
func Raise(s syscall.Signal) {
	// Go cannot restore the default action of SIGQUIT or of a signal that it has ignored. exec resets handled
	// signals to the default, so install a handler and exec kill(1).
	signal.Notify(make(chan os.Signal, 1), s)
	_ = syscall.Exec("/bin/kill", []string{"kill", "-" + strconv.Itoa(int(s)), strconv.Itoa(os.Getpid())}, nil)

	if s == syscall.SIGQUIT {
		s = syscall.SIGINT // SIGINT also aborts a calling shell
	}
	signal.Reset(s)
	if self, err := os.FindProcess(os.Getpid()); err == nil && self.Signal(s) == nil {
		time.Sleep(time.Second) // the signal may be delivered to another thread
	}
}
