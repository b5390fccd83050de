//go:build !linux

package ownprocess

import (
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

// Raise ends the program by s, unless s cannot be sent.
func Raise(s syscall.Signal) {
	// Go cannot give the default action back to SIGQUIT, or to a signal that it has ignored. exec does that
	// for a signal that is handled.
	signal.Notify(make(chan os.Signal, 1), s)
	_ = syscall.Exec("/bin/kill", []string{"kill", "-" + strconv.Itoa(int(s)), strconv.Itoa(os.Getpid())}, nil)

	if s == syscall.SIGQUIT {
		s = syscall.SIGINT // it stops a calling shell as well
	}
	signal.Reset(s)
	if self, err := os.FindProcess(os.Getpid()); err == nil && self.Signal(s) == nil {
		time.Sleep(time.Second) // another thread may get it
	}
}
