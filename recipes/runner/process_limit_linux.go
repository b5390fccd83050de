package runner

import (
	"os"

	"golang.org/x/sys/unix"
)

// lowProcessLimit returns the value of 'ulimit -u' if it is so low that jobs may reach it.
func lowProcessLimit() (limit int, isLow bool) {
	const lowLimit = 1000
	var rlimit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NPROC, &rlimit) != nil || rlimit.Cur >= lowLimit {
		return 0, false
	}
	return int(rlimit.Cur), true
}

func hasLowProcessLimit() bool {
	_, isLow := lowProcessLimit()
	return isLow
}

// hasRoomForThreads reports whether n more threads or processes would stay safely below 'ulimit -u'.
//
// The Go runtime crashes if it cannot start a thread. ownprocess.ReserveThreads makes that unlikely, but on
// a busy machine any system call can take long enough for the runtime to need another thread. Starting
// processes until a fork fails is therefore unsafe.
func hasRoomForThreads(n int) bool {
	const headroom = 2
	limit, isLow := lowProcessLimit()
	uid := os.Getuid()
	return !isLow || uid == 0 || countThreads(uid)+n+headroom <= limit // root is exempt from the limit
}

// countThreads returns the number of a user's threads that are visible in /proc.
func countThreads(uid int) (threads int) {
	entries, _ := os.ReadDir("/proc") // without /proc, only a failed fork reveals the limit
	for _, entry := range entries {
		name := entry.Name()
		isPID := '0' <= name[0] && name[0] <= '9'
		var tasks unix.Stat_t
		if isPID && unix.Stat("/proc/"+name+"/task", &tasks) == nil && int(tasks.Uid) == uid {
			threads += int(tasks.Nlink) - 2 // a directory has two links, plus one for each subdirectory
		}
	}
	return threads
}
