package runner

import (
	"os"

	"golang.org/x/sys/unix"
)

// lowProcessLimit returns 'ulimit -u', if it is so low that jobs may reach it.
func lowProcessLimit() (limit int, isLow bool) {
	const few = 1000
	var set unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NPROC, &set) != nil || set.Cur >= few {
		return 0, false
	}
	return int(set.Cur), true
}

func hasFewProcesses() bool {
	_, isLow := lowProcessLimit()
	return isLow
}

// hasRoomFor reports whether 'ulimit -u' allows n more processes or threads, as far as /proc shows.
func hasRoomFor(n int) bool {
	limit, isLow := lowProcessLimit()
	user := os.Getuid()
	return !isLow || user == 0 || threadsOf(user)+n <= limit // the limit does not hold for root
}

// threadsOf counts the threads of all visible processes of a user.
func threadsOf(user int) (threads int) {
	entries, _ := os.ReadDir("/proc") // without it, only a failed start shows the limit
	for _, e := range entries {
		var tasks unix.Stat_t
		if name := e.Name(); name[0] <= '9' && unix.Stat("/proc/"+name+"/task", &tasks) == nil && int(tasks.Uid) == user {
			threads += int(tasks.Nlink) - 2 // a folder for each, beside . and ..
		}
	}
	return threads
}
