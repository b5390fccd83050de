package znode

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// lastReadContext returns the context for a command whose only requests are one read per path. For a single path it
// uses a one-shot session, which pipelines the session close behind the read to save a round trip.
func lastReadContext(ctx context.Context, a *cli.App, paths []string) context.Context {
	if len(paths) != 1 {
		return ctx
	}
	return session.CloseAfterRead(a.Sessions.Disposable(ctx))
}
