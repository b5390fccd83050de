package cli

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/cmd/cli/internal/nearest"
	"github.com/zooctl/zooctl/ops"
)

// findNearestPath looks for a similar path to suggest if err reports a missing znode. It never opens a new
// session.
func (a *App) findNearestPath(ctx context.Context, err error) {
	if failures, ok := errors.AsType[ops.Failures](err); ok && len(failures) > 0 {
		err = failures[0]
	}
	if a.Quiet || a.Line.Target == nil || !errors.Is(err, ops.ErrNoNode) {
		return
	}
	path := a.Explain(err).Path
	conn := a.Shell.conn(a.Line.Target.Key())
	typed := slices.Contains(a.Paths(a.Line.cmd.Flags().Args()), path) // excludes paths on another ensemble
	if conn == nil || !typed {
		return
	}
	// A suggestion is worth only a short wait: one second by default, and more where the user expects slow servers.
	ctx, cancel := context.WithTimeout(ctx, max(time.Second, a.Line.Target.ConnectTimeout/5))
	defer cancel()
	if near := nearest.Path(ctx, conn, path); near != "" && near != path {
		a.Line.missingPath, a.Line.suggestedPath = path, near
	}
}
