package runner

import "github.com/zooctl/zooctl/recipes/runner/internal/watchdog"

// TrackSteps returns the [Steps] of the script with the given PID. It must be called before the script learns that it
// holds the lock. isMarked reports whether an environment is one that the script passes on under the lock.
func TrackSteps(pid int, isMarked func(env []string) bool) Steps {
	return watchdog.TrackSteps(pid, isMarked)
}
