package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/ops"
)

// A hint is worth only a little of the user's and the server's time.
const (
	nearestTimeout  = time.Second
	nearestChildren = 1000
	nearestDepth    = 12
	nearestLength   = 100
)

// nearest returns the name that a word is most likely a typing mistake of, or "".
func nearest(word string, names []string) string {
	typed := []rune(strings.ToLower(word))
	best := ""
	least := min(2, len(typed)/3) + 1
	for _, name := range slices.Sorted(slices.Values(names)) {
		if max(len(word), len(name)) > nearestLength {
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

// distance counts the insertions, deletions, replacements and swaps that turn x into y.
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

// unknownFlag is the error of a flag that cmd lacks. name is the typed word without its dashes.
func unknownFlag(cmd *cobra.Command, flag, name string) error {
	err := misuse(cmd, "unknown flag %s", flag)
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name, f.Shorthand)
		}
	})
	switch near := nearest(name, names); len(near) {
	case 0:
	case 1:
		err.Hint = "did you mean '-" + near + "'?"
	default:
		err.Hint = "did you mean '--" + near + "'?"
	}
	if isNumber(flag) {
		err.Hint = "a value that begins with - goes after '--'"
	}
	return withHabitHint(cmd, flag, err)
}

// slipHint explains an unknown command that has two letters swapped or lacks a blank, or returns "".
func slipHint(parent *cobra.Command, word string) string {
	if strings.ContainsAny(word, "|>") {
		return "put blanks around | and before >"
	}
	for _, c := range parent.Commands() {
		for i, name := 1, c.Name(); i < len(name); i++ {
			if word == name[:i-1]+name[i:i+1]+name[i-1:i]+name[i+1:] {
				return "did you mean '" + name + "'?"
			}
		}
	}
	return ""
}

// findNearestPath looks for the znode that was meant, if err says that one is missing. It uses only a
// session that is open.
func (a *App) findNearestPath(ctx context.Context, err error) {
	if failures, ok := errors.AsType[ops.Failures](err); ok && len(failures) > 0 {
		err = failures[0]
	}
	if a.Quiet || a.Line.Target == nil || !errors.Is(err, ops.ErrNoNode) {
		return
	}
	path := a.Explain(err).Path
	conn := a.Shell.conn(a.Line.Target.Key())
	typed := slices.Contains(a.Paths(a.Line.cmd.Flags().Args()), path) // and not in another ensemble
	if conn == nil || !typed || ops.CheckPath(path) != nil || strings.Count(path, "/") > nearestDepth {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, nearestTimeout)
	defer cancel()
	if near := nearestPath(ctx, conn, path); near != "" && near != path {
		a.Line.missing, a.Line.nearest = path, near
	}
}

// nearestPath returns an existing path with names like those of path, or "".
func nearestPath(ctx context.Context, conn *ops.Conn, path string) string {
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
	if err != nil || stat.NumChildren == 0 || stat.NumChildren > nearestChildren {
		return ""
	}
	names, _, _ := conn.Children(ctx, parent) // without them there is no hint
	return nearest(name, names)
}
