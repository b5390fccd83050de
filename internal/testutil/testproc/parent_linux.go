package testproc

import (
	"os/exec"
	"syscall"
)

// KillOnTestExit makes the kernel kill the process if the test binary exits without running its cleanups. It
// works only on Linux.
func KillOnTestExit(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
