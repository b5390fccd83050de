package ops

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// Glob returns the paths that match a pattern, sorted. "*", "?", "[a-z]" and "[!a-z]" match within one path
// component, as in sh. A "**" component matches any number of levels. A component also matches its own text,
// such as "[::1]:8080". If a znode's path is literally equal to the pattern, it is the only match. If some
// znodes cannot be listed, Glob returns the other matches and [Failures].
func (c *Conn) Glob(ctx context.Context, text string) ([]string, error) {
	path := pattern.Plain(text)
	if !pattern.HasMeta(text) || path[0] != '/' {
		return []string{path}, nil
	}
	if _, ok, err := c.Exists(ctx, path); ok || (err != nil && !errors.Is(err, ErrBadPath)) {
		return []string{path}, err
	}

	parsed, err := pattern.ParsePath(text)
	if err != nil {
		return nil, wrapError("ls", path, fmt.Errorf("%w: no znode has this exact path, and it is not a valid pattern either: %w", ErrBadPath, errors.Unwrap(err)))
	}

	g := glob{c: c}
	found := []string{"/"}
	for i, part := range parsed.Parts {
		last := i == len(parsed.Parts)-1
		name, literal := part.Literal()
		switch {
		case part.AnyLevels():
			found, err = g.descendants(ctx, found, !last)
		case !literal:
			found, err = g.matchChildren(ctx, found, part)
		default:
			for i, p := range found {
				found[i] = Join(p, name)
			}
			if last {
				found, err = g.existing(ctx, found)
			}
		}
		if err != nil {
			return nil, err
		}
	}

	return found, g.failures.OrNil()
}

// glob is the state of one call of Glob.
type glob struct {
	c        *Conn
	failures Failures
}

// matchChildren returns the children of parents whose names match one pattern component.
func (g *glob) matchChildren(ctx context.Context, parents []string, part pattern.Name) ([]string, error) {
	var found []string
	for v, err := range g.c.ScanAll(ctx, parents, ScanOptions{Depth: 1}) {
		if errors.Is(err, ErrNoNode) {
			continue
		}
		if err != nil {
			return nil, err
		}

		if v.Err != nil {
			g.failures = append(g.failures, &Error{"ls", v.Path, v.Err})
		}
		if v.Depth == 1 && part.Match(Base(v.Path)) {
			found = append(found, v.Path)
		}
	}
	return found, nil
}

// descendants returns all znodes below roots. If includeRoots is set, it also returns the roots.
func (g *glob) descendants(ctx context.Context, roots []string, includeRoots bool) ([]string, error) {
	var found []string
	seen := make(map[string]bool) // with several "**", a path can be found twice
	for v, err := range g.c.ScanAll(ctx, roots, ScanOptions{}) {
		if errors.Is(err, ErrNoNode) {
			continue
		}
		if err != nil {
			return nil, err
		}

		if v.Err != nil && !seen[v.Path] {
			g.failures = append(g.failures, &Error{"ls", v.Path, v.Err})
		}
		if !seen[v.Path] && (v.Depth > 0 || includeRoots) {
			seen[v.Path] = true
			found = append(found, v.Path)
		}
	}
	return found, nil
}

func (g *glob) existing(ctx context.Context, paths []string) ([]string, error) {
	all, err := g.c.ReadAll(ctx, paths, Want{Stat: true})
	if err != nil {
		return nil, err
	}
	var found []string
	for i, f := range all {
		if !errors.Is(f.Err, ErrNoNode) {
			found = append(found, paths[i])
		}
	}
	return found, nil
}
