package cli

import (
	"context"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// Disposable returns ctx for the only work of a command on its session, if that work needs no ephemeral znode and no
// watch: should the session end, the work continues on a new one. The lines of a shell keep their session.
func Disposable(ctx context.Context, a *App) context.Context {
	if a.Shell.InShell || a.Shell.Interactive {
		return ctx
	}
	return session.Disposable(ctx)
}
