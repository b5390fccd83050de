package znode

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops/watch"
)

// announce tells a user at a terminal what is being watched. It names the paths that do not exist, because a
// mistyped path would otherwise look like a znode that never changes.
func (w *watchFlags) announce(a *cli.App, watcher *watch.Watcher) {
	if !isTerminalText(a) || a.IO.Quiet {
		return
	}

	scope := ""
	if w.opts.Recursive {
		scope = " recursively"
	}
	a.IO.Notice("watching " + listPaths(w.paths, "and") + scope)

	// An unreadable znode may hide the znodes below it, so they are not known to be missing.
	denied := slices.Collect(watcher.Denied())

	var missing []string
	for _, path := range w.opts.Paths {
		_, exists := watcher.Get(path)
		mayBeHidden := slices.ContainsFunc(denied, func(top string) bool { return zpath.Within(path, top) })
		if !exists && !mayBeHidden {
			missing = append(missing, path)
		}
	}
	switch {
	case len(missing) == 1:
		a.IO.Notice(missing[0] + " does not exist yet")
	case len(missing) > 1:
		a.IO.Notice(listPaths(missing, "and") + " do not exist yet")
	}

	var unmatched []string
	for _, glob := range w.opts.Patterns {
		if matchesNothing(watcher, glob, denied) {
			unmatched = append(unmatched, pattern.Plain(glob))
		}
	}
	if len(unmatched) > 0 {
		a.IO.Notice("no znode matches " + listPaths(unmatched, "or") + " yet")
	}
}

// matchesNothing reports whether glob is known to match no znode. denied lists the unreadable znodes.
func matchesNothing(watcher *watch.Watcher, glob string, denied []string) bool {
	p, err := pattern.ParsePath(glob)
	if err != nil || slices.ContainsFunc(denied, p.Reaches) {
		return false
	}

	for znode := range watcher.All() {
		if p.Match(znode.Path) {
			return false
		}
	}
	return true
}

// listPaths joins one or more paths for a sentence. It shortens a long list.
func listPaths(paths []string, conjunction string) string {
	const maxListed = 5

	last := len(paths) - 1
	switch {
	case last == 0:
		return paths[0]
	case len(paths) > maxListed:
		const shown = maxListed - 1
		return fmt.Sprintf("%s %s %d other paths", strings.Join(paths[:shown], ", "), conjunction, len(paths)-shown)
	}
	return strings.Join(paths[:last], ", ") + " " + conjunction + " " + paths[last]
}
