package runner

import (
	"context"
	"time"
)

// Liveness describes the health check of a job that runs under a lease.
//
// Once a check has passed, three failures in a row make [Run] terminate the job, send [EventLost] and return an
// error. Before that, the job counts as starting for as long as it takes, and three failures cause only a warning.
// A job is not judged while it is stopping or paused by [SuspendStop]. After a failure, the next check waits until
// the servers answer, so an outage of ZooKeeper counts as one failure.
type Liveness struct {
	// Check returns nil if the job is healthy. env is the job's environment. A check fails, and its context is
	// canceled, after Every or 10 seconds, whichever is longer. The calls for one job do not overlap.
	Check func(ctx context.Context, env []string) error
	// Every is the interval between checks, and the delay before the first one. Zero means 10 seconds.
	Every time.Duration

	// Name is the job's name in messages. It defaults to "the command".
	Name string
	// OnStartup, if set, is called with an error if the job's first three checks fail, and with nil when
	// the job first passes a check. It must not block.
	OnStartup func(error)
}
