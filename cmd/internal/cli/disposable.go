package cli

import (
	"context"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// Disposable returns a context that permits a one-shot session: the session may be closed early, and later
// requests open a new one. Use it only for a command's sole piece of work, and only if that needs no
// ephemeral znodes or watches. In a shell, where commands share a session, it returns ctx unchanged.
func (s *Sessions) Disposable(ctx context.Context) context.Context {
	if s.shell.InShell || s.shell.Interactive {
		return ctx
	}
	return session.OneShot(ctx)
}
