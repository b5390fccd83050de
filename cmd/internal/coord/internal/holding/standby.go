package holding

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

const (
	// firstStartLimit is how long a leader's job may at first take to pass a health check while a standby waits.
	firstStartLimit = 5 * time.Minute

	// startLimitGrowth is the factor by which the limit grows after a job has exceeded it. A slow service then gets
	// enough time in a later term, and a check that can never pass causes fewer and fewer restarts.
	startLimitGrowth = 4
)

// withStartLimit returns a version of cmd that gives way to a standby of the election at path if it has not passed
// a health check within limit.
func withStartLimit(cmd runner.Command, c Client, path string, limit time.Duration) runner.Command {
	if cmd.Liveness == nil {
		return cmd
	}

	l := *cmd.Liveness
	l.StartLimit = limit
	l.AwaitStandby = func(ctx context.Context) error { return awaitStandby(ctx, c.Sessions.Current(), path) }
	cmd.Liveness = &l
	return cmd
}

// awaitStandby blocks until the election at path has a second candidate. It fails only if ctx is done.
func awaitStandby(ctx context.Context, conn *ops.Conn, path string) error {
	var backoff await.Backoff
	for ctx.Err() == nil {
		var candidates []recipes.Queued
		_, _, changed, err := conn.ChildrenW(ctx, path)
		if err == nil {
			candidates, err = recipes.Contenders(ctx, conn, path)
		}
		if err != nil {
			await.Sleep(ctx, backoff.Next())
			continue
		}

		if len(candidates) > 1 {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}
