package watchdog

import "golang.org/x/sys/unix"

// refusesSignals reports whether this process may not signal the group -pid. macOS also answers EPERM for a group
// whose processes have ended and are not reaped yet, so one of them must refuse by itself.
func refusesSignals(pid int) bool {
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
