//go:build unix

package subprocess

import (
	"os"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
)

// The shell learns of a signal in a goroutine of its own, which may run only after the child has started.
func TestSignalJustBeforeAChildIsNotLeftToIt(t *testing.T) {
	for _, comesFirst := range []bool{true, false} {
		s := &Signals{Suspended: new(atomic.Int32), Last: new(atomic.Int32)}
		_, stop := s.Listen(t.Context())
		s.Suspend() // by the shell
		if !comesFirst {
			s.Suspend()
		}
		if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		for s.Last.Load() == 0 {
			runtime.Gosched()
		}
		if comesFirst {
			s.Suspend()
		}
		if s.AreLeftToChild() == comesFirst {
			t.Errorf("the signal came first: %t; it is left to the child: %t", comesFirst, s.AreLeftToChild())
		}
		stop()
	}
}
