package recipelayout

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// Placeholder is the name of a persistent child znode that keeps a lock's container znode from becoming
// empty. The servers delete empty containers, which would lose any value stored in the container. No lock
// library waits for this child: its name sorts last, and go-zookeeper can parse it.
//
// zooctl treats a placeholder as part of its parent rather than as user data. Unless the user names it
// explicitly, it is not listed, counted, matched or compared, and it is deleted only with its parent. It is
// included in copies, and in the Stat that the servers return.
//
// A user can add a placeholder below any recipe. A recipe that accepts children of any name must therefore pass its
// listings through [WithoutPlaceholders], and read its child counts with the HidePlaceholders option of package ops.
const Placeholder = "zooctl_keep__2147483647"

// IsPlaceholder reports whether the last component of path, which may be a bare name, is [Placeholder].
func IsPlaceholder(path string) bool {
	return path == Placeholder || strings.HasSuffix(path, "/"+Placeholder)
}

// MentionsPlaceholder reports whether any of the paths, globs or regular expressions spells out part of
// [Placeholder], as opposed to matching it only through wildcards.
func MentionsPlaceholder(selectors ...string) bool {
	return slices.ContainsFunc(selectors, func(text string) bool {
		name := text[strings.LastIndexByte(text, '/')+1:]
		isPart := strings.ContainsAny(name, "*?[") && (strings.Contains(name, "zooctl") || strings.Contains(name, "keep"))
		return isPart || strings.Contains(text, "zooctl_keep")
	})
}

// WithoutPlaceholders removes placeholders from a list of paths or names, in place, except where one of the
// patterns asks for them explicitly.
func WithoutPlaceholders(matches []string, patterns ...string) []string {
	return slices.DeleteFunc(matches, func(path string) bool {
		return IsPlaceholder(path) && !slices.ContainsFunc(patterns, func(text string) bool {
			p, err := pattern.ParsePath(text)
			return text == path || (MentionsPlaceholder(text) && err == nil && p.Match(path))
		})
	})
}
