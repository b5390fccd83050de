package testproc

import (
	"os/exec"
	"syscall"
)

// EndWithTest makes the kernel kill a process if the test program ends without its cleanups. Only Linux can.
func EndWithTest(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
