package mutation

import (
	"cmp"
	"math"
	"slices"

	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

// ErrDeletesEverything reports an attempt to delete all znodes, which an unset variable in a script can cause.
var ErrDeletesEverything = errtext.New(ops.ErrPreserved, "refused: this would delete every znode")

// distinct removes duplicates from a copy of paths, preserving order.
func distinct(paths []string) []string {
	seen := make(map[string]bool)
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		repeated := seen[path]
		seen[path] = true
		return repeated
	})
}

// mergePaths validates paths and removes duplicates. If recursive is true, it also removes descendants of
// other paths.
func mergePaths(paths []string, recursive bool) ([]string, error) {
	selected := make(map[string]bool)
	for _, path := range paths {
		if err := ops.CheckPath(path); err != nil {
			return nil, &ops.Error{Op: "select", Path: path, Err: err}
		}
		selected[path] = true
	}

	return slices.DeleteFunc(distinct(paths), func(path string) bool {
		for recursive && path != "/" {
			path = ops.Parent(path)
			if selected[path] {
				return true
			}
		}
		return false
	}), nil
}

// literalPaths returns the paths that patterns name without a wildcard. It also includes the text of each pattern,
// which selects a znode of exactly that name, and stands for a pattern without matches.
func literalPaths(patterns []string) map[string]bool {
	paths := make(map[string]bool)
	for _, text := range patterns {
		paths[pattern.Plain(text)] = true
		if path, ok := pattern.Unescape(text); ok {
			paths[path] = true
		}
	}
	return paths
}

// sortChildrenFirst moves the paths that have a child among paths to the end, the deepest first.
func sortChildrenFirst(paths []string) {
	isParent := make(map[string]bool)
	for _, path := range paths {
		isParent[ops.Parent(path)] = true
	}
	rank := func(path string) int {
		if isParent[path] {
			return -len(path)
		}
		return math.MinInt
	}
	slices.SortStableFunc(paths, func(x, y string) int { return cmp.Compare(rank(x), rank(y)) })
}

// rejectMatchAll rejects "/" and globs such as "/*". matches holds the paths that the patterns matched.
func rejectMatchAll(patterns, matches []string) error {
	for _, text := range patterns {
		p, err := pattern.ParsePath(text)
		if text == "/" || (err == nil && p.MatchesAll() && !slices.Contains(matches, text)) {
			return &ops.Error{Op: "rm", Path: text, Err: ErrDeletesEverything}
		}
	}
	return nil
}

// maxPromptPaths is the maximum number of paths that a confirmation prompt names.
const maxPromptPaths = 10

// summarizePaths formats paths as "/a" or "/a and 2 more".
func summarizePaths(paths []string) string { return elide.List(paths, 1) }
