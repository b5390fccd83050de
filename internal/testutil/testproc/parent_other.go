//go:build !linux

package testproc

import "os/exec"

// EndWithTest does nothing on this system.
func EndWithTest(*exec.Cmd) {}
