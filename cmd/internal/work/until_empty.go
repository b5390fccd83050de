package work

import (
	"cmp"
	"context"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/ops"
)

// finalCheckTimeout limits how long unresponsive servers can delay the exit of an interrupted worker.
const finalCheckTimeout = 2 * time.Second

// interruptedBatchResult returns the result of a worker with --until-empty that a signal has stopped. The
// running commands may have been the last ones, so the worker succeeds if isDone confirms that no work remains.
// Otherwise the result is the signal. The check needs a new session, because the worker's may be closed.
func interruptedBatchResult(ctx context.Context, a *cli.App, sessions *target.Sessions, isDone func(context.Context, *ops.Conn) bool) error {
	ctx, cancel := context.WithTimeout(ctx, finalCheckTimeout)
	defer cancel()

	if sessions.HasConnected() {
		conn, err := sessions.OpenWith(ctx, func(c *ops.Config) {
			c.StartTimeout = 0
			c.Starting = nil
			c.NoServer = nil
		})
		if err == nil {
			defer func() { _ = conn.Close() }() // if Close fails, the session expires
			if isDone(ctx, conn) {
				return nil
			}
		}
	}

	// The remaining items are not lost, and cron jobs limit their batches with a signal, so this is no warning.
	a.IO.Notice("a signal has stopped the worker, and work may remain; run the command again to finish it")
	return cmp.Or(a.Shell.Signals().Interruption(), context.Cause(ctx))
}
