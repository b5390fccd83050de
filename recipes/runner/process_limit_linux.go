package runner

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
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

func hasLowProcessLimit() bool {
	_, isLow := lowProcessLimit()
	return isLow
}

// hasRoomFor reports whether 'ulimit -u' allows n more processes or threads, as far as /proc shows.
func hasRoomFor(n int) bool {
	limit, isLow := lowProcessLimit()
	user := os.Getuid()
	return !isLow || user == 0 || watchdog.ThreadsOf(user)+n <= limit // the limit does not hold for root
}
