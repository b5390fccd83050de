//go:build unix && !darwin

package sentinel

// resumeUntilStarted does nothing. On Linux, no shell joins a job's process group.
func resumeUntilStarted(int, <-chan struct{}) {}
