package watchdog

import "golang.org/x/sys/unix"

// isSignalDenied reports whether this process lacks permission to signal the group -pid. macOS also returns
// EPERM for a group of zombies, so the members are checked individually.
func isSignalDenied(pid int) bool {
	if unix.Kill(pid, 0) != unix.EPERM {
		return false
	}
	members, err := unix.SysctlKinfoProcSlice("kern.proc.pgrp", -pid)
	for _, p := range members {
		if unix.Kill(int(p.Proc.P_pid), 0) == unix.EPERM {
			return true
		}
	}
	return err != nil
}
