//go:build unix && !linux

package watchdog

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// Adopting orphans is implemented only on Linux. On other systems, a job consists of its process group.
const (
	supportsSubreapers = false
	noSigpipe          = 0
	closeOnExec        = 0
)

// SetSubreaper does nothing on this system.
func SetSubreaper(bool) {}

func adoptsOrphans() bool { return false }

// sessionOf returns the session ID of a process, or -1 if the process does not exist.
func sessionOf(pid int) int {
	session, err := unix.Getsid(pid)
	if err != nil {
		return -1
	}
	return session
}

func setProcessName() {}

func dieWithParent(*syscall.SysProcAttr, syscall.Signal) {}

// newGroupWithZombieLeader returns 0 (no group) on this system. The command then leads its own process group,
// and cannot leave it with setsid.
func newGroupWithZombieLeader() int { return 0 }

func reapClone(int) {}

// StopsOnTTYAccess returns false, because the answer needs Linux's /proc.
func StopsOnTTYAccess(int) bool { return false }

// Finding the helpers of a finished script needs Linux's /proc.
func (t *processTree) killOrphanedSleeps() {}
func (t *processTree) findDaemonReaders()  {}

func isInOwnUnit(int) bool { return true }

func isShellSentinel(int) bool { return false }

func (t *processTree) members() (all []Process) {
	for _, group := range append([]int{t.group}, t.candidateGroups...) {
		if groupExists(group) {
			all = append(all, groupAsProcess(group))
		}
	}
	return all
}

// foregroundGroup returns the foreground process group of a terminal, or 0.
func foregroundGroup(tty int) int {
	group, _ := unix.IoctlGetInt(tty, unix.TIOCGPGRP)
	return group
}

func setForegroundGroup(tty, group int) (ok bool) {
	return unix.IoctlSetPointerInt(tty, unix.TIOCSPGRP, group) == nil
}

// The watchdog restores terminal modes only on Linux.
func saveModes(int) *syscall.Termios     { return nil }
func restoreModes(int, *syscall.Termios) {}
