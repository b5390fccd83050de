package pattern

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// Rebase translates patterns from one root to another, so that they cover the same relative paths. For
// example, rebasing /a/x* from /a to /b gives /b/x*.
func Rebase(patterns []string, from, to string) []string {
	if from == to {
		return patterns
	}

	var rebased []string
	for _, text := range patterns {
		parts := splitPath(text)
		for at, reached := range reachedParts(parseLeniently(parts), splitPath(from)) {
			if reached {
				rebased = append(rebased, JoinRoot(to, strings.Join(parts[at:], "/")))
			}
		}
	}
	return rebased
}

// JoinRoot prefixes the pattern text with the literal path root.
func JoinRoot(root, text string) string {
	return "/" + strings.Join(slices.Concat(splitPath(Escape(root)), splitPath(text)), "/")
}

// Reaches reports whether the pattern can match root, one of its ancestors or one of its descendants.
func (p *Path) Reaches(root string) bool {
	return p.Covers(root) || zpath.Within(p.text, root) || slices.Contains(reachedParts(p.Parts, splitPath(root)), true)
}

// parseLeniently parses the components of a pattern. A malformed one matches no name.
func parseLeniently(texts []string) []Name {
	parts := make([]Name, len(texts))
	for i, text := range texts {
		if part, err := parseName(text); err == nil {
			parts[i] = part
		}
	}
	return parts
}

// reachedParts runs a pattern as an NFA over the path components in names. Element i of the result reports
// whether matching can continue at parts[i]. The extra last element stands for a complete match.
func reachedParts(parts []Name, names []string) []bool {
	reached := make([]bool, len(parts)+1)
	reached[0] = true
	for _, name := range names {
		next := make([]bool, len(reached))
		for at, part := range parts {
			switch {
			case !reached[at]:
			case part.AnyLevels():
				next[at], reached[at+1] = true, true
			case part.Match(name):
				next[at+1] = true
			}
		}
		next[len(parts)] = next[len(parts)] || reached[len(parts)] // descendants of a match are covered too
		reached = next
	}
	return reached
}

func splitPath(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}
