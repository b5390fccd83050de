//go:build unix && !linux

package runner

import (
	"syscall"
	"time"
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

// family returns the first process of the group, which represents all of them, until the group has ended. This
// system cannot find daemons.
func family(group int, _ string) []relative {
	if group <= 0 || syscall.Kill(-group, 0) == syscall.ESRCH {
		return nil
	}
	return []relative{{pid: group, group: group}}
}

func daemonsOf(int, string, time.Time) []relative { return nil }

// stuck returns false: this system does not show what a process waits for.
func stuck(int) bool { return false }
