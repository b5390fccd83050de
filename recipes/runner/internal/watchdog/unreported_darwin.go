package watchdog

import (
	"time"

	"golang.org/x/sys/unix"
)

// launchdPID is the PID of launchd, which adopts every orphaned process.
const launchdPID = 1

// unreportedGroups guesses the process group of a job whose watchdog was killed before reporting it. A group
// matches if it is in this Unix session, all its members were started after the job was requested, and each
// member's parent is either launchd or another member. Several groups match if several jobs lost their
// watchdogs at once.
func unreportedGroups(requested time.Time) (groups []int) {
	all, _ := unix.SysctlKinfoProcSlice("kern.proc.all") // on error, no groups are found
	groupOf := make(map[int32]int32, len(all))
	for _, p := range all {
		groupOf[p.Proc.P_pid] = p.Eproc.Pgid
	}

	session, _ := unix.Getsid(0) // cannot fail for the calling process
	fits := map[int32]bool{}
	for _, p := range all {
		if its, err := unix.Getsid(int(p.Proc.P_pid)); err != nil || its != session {
			continue
		}
		young := p.Proc.P_starttime.Nano()/int64(time.Microsecond) >= requested.UnixMicro()
		orphaned := p.Eproc.Ppid == launchdPID || groupOf[p.Eproc.Ppid] == p.Eproc.Pgid
		othersFit, hasOthers := fits[p.Eproc.Pgid]
		fits[p.Eproc.Pgid] = young && orphaned && (othersFit || !hasOthers)
	}

	for group, ok := range fits {
		if ok {
			groups = append(groups, int(group))
		}
	}
	return groups
}
