// Package nearest finds "did you mean" suggestions for misspelled names and znode paths.
package nearest

import (
	"context"
	"strings"

	"github.com/zooctl/zooctl/internal/text/similar"
	"github.com/zooctl/zooctl/ops"
)

// These limits keep the search for a suggestion cheap for both the user and the server.
const (
	maxChildren = 1000
	maxDepth    = 12
)

// Name returns the element of names closest to word, or "" if none is close enough.
func Name(word string, names []string) string { return similar.Closest(word, names) }

// Path returns an existing path that is spelled similarly to path, or "".
func Path(ctx context.Context, conn *ops.Conn, path string) string {
	if ops.CheckPath(path) != nil || strings.Count(path, "/") > maxDepth {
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
	if err != nil || stat.NumChildren == 0 || stat.NumChildren > maxChildren {
		return ""
	}
	names, _, _ := conn.Children(ctx, parent) // on error, suggest nothing
	return Name(name, names)
}
