package runner

import (
	"context"
	"time"
)

// Liveness describes the health check of a job that runs under a lease.
//
// Once a check has passed, three failures in a row make [Run] terminate the job, send [EventLost] and return an
// error. Before that, the job counts as starting, and three intervals without a pass cause only a warning.
// A job is not judged while it is stopping or paused by [SuspendStop]. After a failure, the next check waits until
// the servers answer, so an outage of ZooKeeper counts as one failure.
//
// SIGINT and SIGQUIT may start a graceful shutdown, or only ask for a thread dump. A job that still runs one grace
// period after such a signal counts as starting again, without a StartLimit.
type Liveness struct {
	// Check returns nil if the job is healthy. env is the job's environment. A check fails, and its context is
	// canceled, after Every or 10 seconds, whichever is longer. The calls for one job do not overlap.
	Check func(ctx context.Context, env []string) error
	// Every is the interval between checks. Zero means 10 seconds. While the job is starting, the interval is at
	// most about a second.
	Every time.Duration

	// AwaitStandby, if set, is called when the job has passed no check for StartLimit. It blocks until another process
	// could take over, or fails when ctx is done. If it returns nil before a check passes, the job is unhealthy.
	AwaitStandby func(ctx context.Context) error
	StartLimit   time.Duration

	// Name is the job's name in messages. It defaults to "the command".
	Name string
	// OnStartup, if set, is called with an error if a starting job fails its checks for three intervals, and with
	// nil when it passes one. It must not block.
	OnStartup func(error)
}
