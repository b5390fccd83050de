//go:build unix

package watchdog

import (
	"os/signal"
	"slices"
	"syscall"
)

// saveModesOnRequest saves the terminal modes for returnTerminal when a job that started in the background first
// requests the terminal. If the owner is in the background too, the modes are those of another program.
func (t *processTree) saveModesOnRequest() {
	if t.terminalModes != nil {
		return
	}

	tty, err := openTerminal()
	if err != nil {
		return
	}
	defer closeAll([]int{tty})

	if foregroundGroup(tty) == t.ownerGroup {
		t.terminalModes = saveModes(tty)
	}
}

func openTerminal() (fd int, err error) {
	return syscall.Open("/dev/tty", syscall.O_RDWR|syscall.O_CLOEXEC, 0)
}

// returnTerminal gives the terminal back to the process group of an owner that was killed. Otherwise the
// owner's caller would be suspended at its next read. It does nothing unless the job has the terminal.
func (t *processTree) returnTerminal() {
	tty, err := openTerminal()
	if err != nil {
		return
	}
	defer closeAll([]int{tty})

	// SIGTTOU must be ignored to change the terminal from the background. No later job can inherit the ignored signal.
	signal.Ignore(syscall.SIGTTOU)

	group := foregroundGroup(tty)
	ofJob := group == t.group || group == t.mainPID || slices.ContainsFunc(t.members(), func(p Process) bool { return p.Group == group })
	if ofJob && setForegroundGroup(tty, t.ownerGroup) {
		restoreModes(tty, t.terminalModes)
		_ = syscall.Kill(-t.ownerGroup, syscall.SIGCONT) // the owner's caller may already have been suspended by a read
	}
}
