// Package sample finds the names that Tab completion offers after a wildcard, and the field names of JSON values.
//
// Unlike [ops.Conn.Glob], it examines only a sample of the matching znodes. The number of requests depends on the
// pattern, but not on the size of the tree.
package sample

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

const (
	// maxZnodes is the number of znodes that are examined on each level.
	maxZnodes = 100
	// maxChildren is the number of child names after which no further znodes of a level are listed.
	maxChildren = 20_000
	// maxLevels is the number of levels that "**" descends.
	maxLevels = 5
)

// Children returns a path for each distinct name among the children of the znodes that match the pattern dir. It
// returns nothing if dir is not a valid pattern, or if a znode has exactly that path.
func Children(ctx context.Context, conn *ops.Conn, dir string) ([]string, error) {
	parsed, err := parseWildcards(ctx, conn, dir)
	if parsed == nil {
		return nil, err
	}

	parents, err := expand(ctx, conn, parsed)
	if err != nil {
		return nil, err
	}
	paths, err := list(ctx, conn, parents)

	seen := make(map[string]bool)
	return slices.DeleteFunc(paths, func(path string) bool {
		isDuplicate := seen[ops.Base(path)]
		seen[ops.Base(path)] = true
		return isDuplicate
	}), err
}

// Names returns the sorted names in a result of [Children], escaped for use in a pattern. pathOf returns the path
// from which a name comes.
func Names(paths []string) (names []string, pathOf func(name string) string) {
	byName := make(map[string]string, len(paths))
	for _, path := range paths {
		name := pattern.Escape(ops.Base(path))
		byName[name] = path
		names = append(names, name)
	}

	slices.Sort(names)
	return names, func(name string) string { return byName[name] }
}

// parseWildcards returns text as a pattern, or nil if it is literal or malformed. As in [ops.Conn.Glob], an existing
// znode takes precedence over the pattern.
func parseWildcards(ctx context.Context, conn *ops.Conn, text string) (*pattern.Path, error) {
	if !pattern.HasMeta(text) {
		return nil, nil
	}

	_, exists, err := conn.Exists(ctx, pattern.Plain(text))
	if exists || errors.Is(err, ops.ErrBadPath) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	parsed, _ := pattern.ParsePath(text) // the user may still be typing it
	return parsed, nil
}

// expand returns some paths that match p. If p ends with a literal name, the znodes need not exist.
func expand(ctx context.Context, conn *ops.Conn, p *pattern.Path) ([]string, error) {
	paths := []string{"/"}
	for _, part := range p.Parts {
		var err error
		switch name, isLiteral := part.Literal(); {
		case isLiteral:
			for i := range paths {
				paths[i] = ops.Join(paths[i], name)
			}
		case part.AnyLevels():
			paths, err = withDescendants(ctx, conn, paths)
		default:
			paths, err = list(ctx, conn, paths)
			paths = slices.DeleteFunc(paths, func(path string) bool { return !part.Match(ops.Base(path)) })
		}
		if err != nil {
			return nil, err
		}
	}
	return paths, nil
}

// withDescendants returns some of roots and of their descendants. Each level gets a share of the sample, because the
// leaves would otherwise crowd out their few ancestors.
func withDescendants(ctx context.Context, conn *ops.Conn, roots []string) ([]string, error) {
	levels := [][]string{roots}
	for range maxLevels {
		below, err := list(ctx, conn, levels[len(levels)-1])
		if err != nil {
			return nil, err
		}
		if len(below) == 0 {
			break
		}
		levels = append(levels, below)
	}

	var all []string
	for i, level := range levels {
		share := (maxZnodes - len(all)) / (len(levels) - i)
		all = append(all, spread(level, share)...)
	}
	return all, nil
}

// list returns the paths of the children of some of parents. It skips missing and unreadable znodes.
func list(ctx context.Context, conn *ops.Conn, parents []string) ([]string, error) {
	parents = spread(parents, maxZnodes)
	if len(parents) > 1 {
		var err error
		parents, err = withinBudget(ctx, conn, parents, maxChildren, func(s ops.Stat) int { return int(s.NumChildren) })
		if err != nil {
			return nil, err
		}
	}

	found, err := conn.ReadAll(ctx, parents, ops.Want{Children: true})
	var paths []string
	for i, f := range found {
		slices.Sort(f.Children)
		for _, name := range children.Visible(f.Children) {
			paths = append(paths, ops.Join(parents[i], name))
		}
	}
	return paths, err
}

// withinBudget reads the Stats of paths, and returns the first ones whose size is not zero. It stops once their sizes
// add up to budget.
func withinBudget(ctx context.Context, conn *ops.Conn, paths []string, budget int, size func(ops.Stat) int) ([]string, error) {
	found, err := conn.ReadAll(ctx, paths, ops.Want{Stat: true})
	var chosen []string
	for i, f := range found {
		if n := size(f.Stat); n > 0 && budget > 0 {
			chosen = append(chosen, paths[i])
			budget -= n
		}
	}
	return chosen, err
}

// spread returns at most n evenly spaced elements of paths. Neighbours in a sorted list tend to be alike.
func spread(paths []string, n int) []string {
	if len(paths) <= n {
		return paths
	}

	some := make([]string, n)
	for i := range some {
		some[i] = paths[i*len(paths)/n]
	}
	return some
}
