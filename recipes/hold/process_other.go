//go:build unix && !linux

package hold

// Ended returns a channel that is closed when process pid exits.
func Ended(pid int) (<-chan struct{}, error) { return pollExit(pid) }
