package sentinel

import (
	"time"

	"golang.org/x/sys/unix"
)

// resumeUntilStarted keeps resuming a new sentinel in a job's process group until started is closed.
//
// ForkExec returns only when its child has called exec. If the job reads the terminal from the background before
// that, SIGTTIN stops the child too, and the caller could never give the terminal to the job. The job itself may
// have to stay stopped, so only the caller's children other than the group's leader are resumed.
func resumeUntilStarted(group int, started <-chan struct{}) {
	for {
		select {
		case <-started:
			return
		case <-time.After(20 * time.Millisecond):
		}

		members, _ := unix.SysctlKinfoProcSlice("kern.proc.pgrp", group) // the next round tries again
		for _, p := range members {
			if int(p.Eproc.Ppid) == unix.Getpid() && int(p.Proc.P_pid) != group {
				_ = unix.Kill(int(p.Proc.P_pid), unix.SIGCONT) // it may have exited
			}
		}
	}
}
