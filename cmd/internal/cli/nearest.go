package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/similar"
	"github.com/zooctl/zooctl/ops"
)

// findNearestPath looks for a similar path to suggest if err reports a missing znode. If the command has
// already closed its one-shot session, the search opens a second one.
func (r *Reporter) findNearestPath(ctx context.Context, err error) {
	if failures, ok := errors.AsType[ops.Failures](err); ok && len(failures) > 0 {
		err = failures[0]
	}
	if r.io.Quiet || r.sessions.Resolved == nil || !errors.Is(err, ops.ErrNoNode) || isNullDevice(r.io.Err) {
		return
	}

	path := r.Explain(err).Path
	conn := r.shell.sessions.conn(r.sessions.Resolved.Key())
	typed := slices.Contains(r.shell.Paths(r.line.cmd.Flags().Args()), path) // excludes paths on another ensemble
	if conn == nil || !typed {
		return
	}

	// A suggestion is worth only a short wait: one second by default, and more where the user expects slow servers.
	ctx, cancel := context.WithTimeout(ctx, max(time.Second, r.sessions.Resolved.ConnectTimeout/5))
	defer cancel()
	if near := nearestPath(ctx, conn, path); near != "" && near != path {
		r.missingPath, r.suggestedPath = path, near
	}
}

// isNullDevice reports whether w discards its output, as stderr does after "2>/dev/null".
func isNullDevice(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok || runtime.GOOS == "windows" { // there, os.SameFile cannot tell NUL from a console or a pipe
		return false
	}

	info, err := f.Stat()
	if err != nil {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err == nil && os.SameFile(info, null)
}

// These limits keep the search for a suggestion cheap for both the user and the server.
const (
	maxNearestChildren = 1000
	maxNearestDepth    = 12
)

// nearestPath returns an existing path that is spelled similarly to path, or "".
func nearestPath(ctx context.Context, conn *ops.Conn, path string) string {
	if ops.CheckPath(path) != nil || strings.Count(path, "/") > maxNearestDepth {
		return ""
	}

	at := "/"
	for name := range strings.SplitSeq(path[1:], "/") {
		_, found, err := conn.Exists(ctx, ops.Join(at, name))
		if err != nil {
			return ""
		}

		if !found {
			name = nearestChild(ctx, conn, at, name)
		}
		if name == "" {
			return ""
		}
		at = ops.Join(at, name)
	}
	return at
}

func nearestChild(ctx context.Context, conn *ops.Conn, parent, name string) string {
	stat, err := conn.Stat(ctx, parent)
	if err != nil || stat.NumChildren == 0 || stat.NumChildren > maxNearestChildren {
		return ""
	}
	names, _, _ := conn.Children(ctx, parent) // on error, suggest nothing
	return similar.Closest(name, names)
}
