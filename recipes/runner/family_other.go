//go:build unix && !linux

package runner

import (
	"os"
	"syscall"
)

// dieWithParent has no effect: only Linux has the parent-death signal.
func dieWithParent(*syscall.SysProcAttr, syscall.Signal) {}

// toldByKernel returns 0, which is no process.
func (c *guardedCommand) toldByKernel() int { return 0 }

// adoptOrphans has no effect: only on Linux can a process other than the first adopt orphans.
func adoptOrphans() (release func()) { return func() {} }

// relative is a living process of a command.
type relative struct {
	pid, group int
	name       string
	theirs     bool
	undecided  bool
}

// startProcess is os.StartProcess.
func startProcess(path string, argv []string, attr *os.ProcAttr) (p *os.Process, done func(), err error) {
	p, err = os.StartProcess(path, argv, attr)
	return p, func() {}, err
}

func allProcesses() []int { return nil }

// among returns the first process of the group, which represents all of them, until the group has ended. This
// system cannot find daemons.
func (f *family) among([]int) []relative {
	if f.group <= 0 || syscall.Kill(-f.group, 0) == syscall.ESRCH {
		return nil
	}
	return []relative{{pid: f.group, group: f.group}}
}

func (*family) mayHaveDaemons() bool { return false }

// stuck returns false: this system does not show what a process waits for.
func stuck(int) bool { return false }
