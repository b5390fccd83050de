//go:build !linux

package selfsignal

import (
	"os"
	"os/signal"
	"syscall"
	"time"
)

// Raise ends the program by s, unless s is ignored or cannot be sent. For SIGQUIT it takes SIGINT, which stops a
// calling shell as well.
func Raise(s syscall.Signal) {
	if s == syscall.SIGQUIT {
		s = syscall.SIGINT
	}
	signal.Reset(s)
	if self, err := os.FindProcess(os.Getpid()); err == nil && self.Signal(s) == nil {
		time.Sleep(time.Second) // another thread may get it
	}
}
