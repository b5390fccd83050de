//go:build !linux

package runner

// ReapOrphans does nothing: only on Linux can this program be a container's PID 1.
func ReapOrphans() {}
