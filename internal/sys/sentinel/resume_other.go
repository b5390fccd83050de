//go:build unix && !darwin

package sentinel

import "sync/atomic"

// resumeUntilStarted does nothing. On Linux, no shell joins a job's process group, and the BSDs have no releases.
func resumeUntilStarted(int, *atomic.Bool) {}
