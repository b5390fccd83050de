package znode

import (
	"context"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// lastRead returns the context for a command that sends one request for each of paths, and no other. With one path,
// the close of the session shares that round trip.
func lastRead(ctx context.Context, a *cli.App, paths []string) context.Context {
	if len(paths) != 1 {
		return ctx
	}
	return session.LastRead(cli.Disposable(ctx, a))
}
