package sentinel

import (
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// hasCalledExec is the process flag P_EXEC.
const hasCalledExec = 0x4000

// resumeUntilStarted keeps resuming a new sentinel in a job's process group until it has started.
//
// ForkExec returns only when its child has called exec. If the job reads the terminal from the background before
// the exec, SIGTTIN stops the child too. The caller then blocks, and cannot give the terminal to the job. The job
// may have to stay stopped, so only the child is resumed. The child does not report the signal that stopped it.
func resumeUntilStarted(group int, started *atomic.Bool) {
	for !started.Load() {
		time.Sleep(20 * time.Millisecond)

		members, _ := unix.SysctlKinfoProcSlice("kern.proc.pgrp", group) // the next round tries again
		for _, p := range members {
			if int(p.Eproc.Ppid) == unix.Getpid() && p.Proc.P_flag&hasCalledExec == 0 {
				_ = unix.Kill(int(p.Proc.P_pid), unix.SIGCONT) // it may have exited
			}
		}
	}
}
