package runner

import "golang.org/x/sys/unix"

// hasLowProcessLimit reports whether 'ulimit -u' is so low that jobs may reach it.
func hasLowProcessLimit() bool {
	const lowLimit = 1000
	var limit unix.Rlimit
	return unix.Getrlimit(unix.RLIMIT_NPROC, &limit) == nil && limit.Cur < lowLimit
}
