//go:build !unix

package shell

import (
	"os"
	"syscall"
)

// Stop does nothing: shells on this system cannot stop programs.
func Stop() {}

func terminalSignals() []os.Signal { return nil }

func isStopSignal(syscall.Signal) bool { return false }
