package historytest

import (
	"context"
	"path"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// follower runs the code under test as a program would, and knows what that program was promised.
type follower interface {
	// follow runs on its own goroutine until ctx is done or the work is finished. It connects with p.config, and passes
	// what it learns to p.observe. After a stop or an exit, it is called again.
	follow(ctx context.Context, p *process) error

	// check compares the follower with the model, and calls run.failf if they differ. The follower is idle or has exited.
	check()
}

var followers = map[string]func(*run) follower{
	"watch-r":           watchOf(watchSpec{targets: []string{"/t"}, recursive: true, omitsValues: true}),
	"watch-r-values":    watchOf(watchSpec{targets: []string{"/t"}, recursive: true}),
	"watch-paths":       watchOf(watchSpec{targets: []string{"/t", "/t/a", "/t/a/b"}}),
	"watch-glob":        watchOf(watchSpec{targets: []string{"/t/*"}}),
	"watch-glob-r":      watchOf(watchSpec{targets: []string{"/t/*/a"}, recursive: true}),
	"watch-any-level":   watchOf(watchSpec{targets: []string{"/t/**/a"}}),
	"watch-ignore-name": watchOf(watchSpec{targets: []string{"/t"}, recursive: true, ignore: "/t/**/b"}),
	"watch-ignore-path": watchOf(watchSpec{targets: []string{"/t/*"}, recursive: true, ignore: "/t/a/b"}),

	"mirror":            mirrorOf(mirrorSpec{}),
	"mirror-exact":      mirrorOf(mirrorSpec{deleteExtra: true}),
	"mirror-once":       mirrorOf(mirrorSpec{once: true}),
	"mirror-exact-once": mirrorOf(mirrorSpec{deleteExtra: true, once: true}),

	"wait-gone":       waitOf(waitSpec{targets: []string{"/t/*"}, gone: true}),
	"wait-gone-paths": waitOf(waitSpec{targets: []string{"/t/a", "/t/b"}, gone: true}),
	"wait-glob":       waitOf(waitSpec{targets: []string{"/t/*/a"}, condition: "value=1"}),
	"wait-paths":      waitOf(waitSpec{targets: []string{"/t/a", "/t/b"}, condition: "value=1"}),
	"wait-children":   waitOf(waitSpec{targets: []string{"/t/*"}, condition: "children=1"}),
	"wait-once":       waitOf(waitSpec{targets: []string{"/t/*"}, condition: "value=1", once: true}),
	"wait-stable":     waitOf(waitSpec{targets: []string{"/t/a"}, condition: "value=1", stable: stableTime}),

	"group":       newGroupFollower,
	"group-watch": taskOf(memberList),
	"value":       taskOf(valueOf("/t/a")),
	"value-root":  taskOf(valueOf("/t")),
}

// splitTargets converts the model's paths and patterns to the follower's.
func (r *run) splitTargets(targets []string) (paths, patterns []string) {
	for _, target := range targets {
		if strings.Contains(target, "*") {
			patterns = append(patterns, r.followerPath(target))
		} else {
			paths = append(paths, r.followerPath(target))
		}
	}
	return paths, patterns
}

// matches reports whether a path or pattern selects a znode. It supports "**" only before the last name.
func matches(target, znode string) bool {
	if top, name, hasAnyLevels := strings.Cut(target, "/**/"); hasAnyLevels {
		return zpath.IsDescendant(znode, top) && ops.Base(znode) == name
	}

	isMatch, _ := path.Match(target, znode) // the patterns are valid
	return isMatch && !recipelayout.IsPlaceholder(znode)
}

// matchesSubtree reports whether target matches a znode or one of its ancestors.
func matchesSubtree(target, znode string) bool {
	return znode != "/" && (matches(target, znode) || matchesSubtree(target, ops.Parent(znode)))
}

// matching returns the znodes that a path or pattern selects.
func (t tree) matching(target string) (paths []string) {
	for _, znode := range t.subtree(root) {
		if matches(target, znode) {
			paths = append(paths, znode)
		}
	}
	return paths
}
