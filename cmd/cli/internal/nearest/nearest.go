// Package nearest finds "did you mean" suggestions for misspelled names and znode paths.
package nearest

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// These limits keep the search for a suggestion cheap for both the user and the server.
const (
	timeout     = time.Second
	maxChildren = 1000
	maxDepth    = 12
	maxLength   = 100
)

// Name returns the element of names closest to word, or "" if none is close enough.
func Name(word string, names []string) string {
	typed := []rune(strings.ToLower(word))
	best := ""
	least := min(2, len(typed)/3) + 1
	for _, name := range slices.Sorted(slices.Values(names)) {
		if max(len(word), len(name)) > maxLength {
			continue
		}
		d := distance(typed, []rune(strings.ToLower(name)))
		if len(typed) >= 3 && strings.HasPrefix(name, word) {
			d = min(d, 1)
		}
		if d < least {
			best, least = name, d
		}
	}
	return best
}

// distance returns the edit distance between x and y, counting insertions, deletions, substitutions and
// adjacent transpositions.
func distance(x, y []rune) int {
	var older, last []int
	for i := range len(x) + 1 {
		row := make([]int, len(y)+1)
		for j := range row {
			switch {
			case i == 0 || j == 0:
				row[j] = i + j
			case x[i-1] == y[j-1]:
				row[j] = last[j-1]
			case i > 1 && j > 1 && x[i-1] == y[j-2] && x[i-2] == y[j-1]:
				row[j] = 1 + min(older[j-2], last[j], row[j-1])
			default:
				row[j] = 1 + min(last[j-1], last[j], row[j-1])
			}
		}
		older, last = last, row
	}
	return last[len(y)]
}

// Path returns an existing path that is spelled similarly to path, or "".
func Path(ctx context.Context, conn *ops.Conn, path string) string {
	if ops.CheckPath(path) != nil || strings.Count(path, "/") > maxDepth {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	at := "/"
	for name := range strings.SplitSeq(path[1:], "/") {
		_, found, err := conn.Exists(ctx, ops.Join(at, name))
		if err != nil {
			return ""
		}
		if !found {
			name = child(ctx, conn, at, name)
		}
		if name == "" {
			return ""
		}
		at = ops.Join(at, name)
	}
	return at
}

func child(ctx context.Context, conn *ops.Conn, parent, name string) string {
	stat, err := conn.Stat(ctx, parent)
	if err != nil || stat.NumChildren == 0 || stat.NumChildren > maxChildren {
		return ""
	}
	names, _, _ := conn.Children(ctx, parent) // on error, suggest nothing
	return Name(name, names)
}
