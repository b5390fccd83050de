//go:build unix

package cli

import (
	"os/exec"
	"syscall"
)

// apart starts a process in a new Unix session, so that it survives a hangup of the terminal.
func apart(run *exec.Cmd) { run.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
