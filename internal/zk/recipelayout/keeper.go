package recipelayout

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// Keeper is a persistent child that keeps the servers from deleting a container of locks once it holds a value. No
// library waits for this name: it sorts last, and go-zookeeper can parse it.
//
// A keeper is part of its parent, and no znode of the user's. Unless the user names it, it is not listed, counted,
// matched or compared, and it is deleted only with its parent. Copies have it, and so has the Stat of the servers.
const Keeper = "zooctl_keep__2147483647"

// IsKeeper reports whether path is that of a [Keeper].
func IsKeeper(path string) bool { return strings.HasSuffix(path, "/"+Keeper) }

// NamesKeeper reports whether one of the paths, patterns or regular expressions spells out a part of [Keeper], and
// so does not match it merely by its wildcards.
func NamesKeeper(selectors ...string) bool {
	return slices.ContainsFunc(selectors, func(text string) bool {
		name := text[strings.LastIndexByte(text, '/')+1:]
		isPart := strings.ContainsAny(name, "*?[") && (strings.Contains(name, "zooctl") || strings.Contains(name, "keep"))
		return isPart || strings.Contains(text, "zooctl_keep")
	})
}

// WithoutKeepers removes the keepers from the matches of patterns, except those of a pattern that names them.
func WithoutKeepers(matches []string, patterns ...string) []string {
	return slices.DeleteFunc(matches, func(path string) bool {
		return IsKeeper(path) && !slices.ContainsFunc(patterns, func(text string) bool {
			p, err := pattern.ParsePath(text)
			return text == path || (NamesKeeper(text) && err == nil && p.Match(path))
		})
	})
}
