//go:build !unix

package shell

import (
	"os"
	"syscall"
)

// Stop does nothing, because this system has no job control.
func Stop() {}

func terminalSignals() []os.Signal { return nil }

func isStopSignal(syscall.Signal) bool { return false }
