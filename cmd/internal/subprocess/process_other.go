//go:build !unix

package subprocess

import (
	"os/exec"
	"syscall"
)

func signalOwnGroup(syscall.Signal) {}

func inNewSession(*exec.Cmd) {}

// wasInherited returns false: this system has no file descriptors.
func wasInherited(int) bool { return false }

// Detach does nothing: this system has no processes that hold for a script.
func Detach() {}
