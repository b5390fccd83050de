//go:build unix && !linux

package hold

// Ended returns a channel that is closed when process pid exits.
func Ended(pid int) (<-chan struct{}, error) { return pollExit(pid) }

// isZombie returns false, because the answer needs Linux's /proc.
func isZombie(int) bool { return false }
