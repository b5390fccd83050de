package selector

import (
	"path"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

var (
	innermostBraces = lazyregexp.New(`\{[^{}]*,[^{}]*\}`)
	spaceBeforePath = lazyregexp.New(`\s+/`)
)

// maxExpansions limits brace expansion, which grows exponentially.
const maxExpansions = 1024

// splitPathList interprets text as a list of paths, such as "/a/b,/a/c", "/a/b,c" or "/a/{b,c}".
func splitPathList(text string) (members []string) {
	for _, list := range expandBraces(spaceBeforePath().ReplaceAllString(text, ",/")) {
		previous := "/"
		for member := range strings.FieldsFuncSeq(list, func(r rune) bool { return strings.ContainsRune(",;|", r) }) {
			member = strings.TrimSpace(member)
			if member == "" {
				continue
			}
			if !strings.HasPrefix(member, "/") {
				member = path.Join(path.Dir(path.Clean(previous)), member)
			}
			members, previous = append(members, member), member
		}
	}

	slices.Sort(members)
	return slices.Compact(members)
}

func expandBraces(text string) (expanded []string) {
	for queue := []string{text}; len(queue) > 0; queue = queue[1:] {
		next := queue[0]
		at := innermostBraces().FindStringIndex(next)
		if at == nil || len(queue)+len(expanded) > maxExpansions {
			expanded = append(expanded, next)
			continue
		}
		for choice := range strings.SplitSeq(next[at[0]+1:at[1]-1], ",") {
			queue = append(queue, next[:at[0]]+strings.TrimSpace(choice)+next[at[1]:])
		}
	}
	return expanded
}

// FromLists suggests corrections for unmatched patterns that look like a list of paths, such as
// "/a,/b". It returns each possible meaning of each path: as written, rebased from the source tree at other
// to the tree at root, and relative to root.
func (t *Tally) FromLists(root, other string) (all []PatternSuggestion) {
	for _, s := range t.patterns() {
		members := splitPathList(s.text)
		if s.matched.Load() || slices.Equal(members, []string{s.text}) {
			continue
		}

		var flags []string
		meanings := slices.Concat(members, pattern.Rebase(members, other, root))
		for _, member := range members {
			flags = append(flags, s.flag, shellquote.Word(member))
			meanings = append(meanings, pattern.JoinRoot(root, member))
		}
		list := strings.Join(flags, " ")

		for _, meant := range meanings {
			if p, err := pattern.ParseSubtrees(meant); err == nil {
				all = append(all, PatternSuggestion{Flag: s.flag, Given: s.text, Meant: meant, List: list, Path: p})
			}
		}
	}
	return all
}
