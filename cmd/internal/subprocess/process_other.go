//go:build !unix

package subprocess

import (
	"os/exec"
	"syscall"
)

func signalOwnGroup(syscall.Signal) {}

func setNewSession(*exec.Cmd) {}

// wasInherited returns false: this system has no file descriptors.
func wasInherited(int) bool { return false }

// Detach does nothing: this system does not support background lock holders.
func Detach() {}
