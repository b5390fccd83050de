//go:build !linux

package testproc

import "os/exec"

// KillOnTestExit does nothing on this system.
func KillOnTestExit(*exec.Cmd) {}
