package status

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// candidate is a path whose znode names suggest a recipe. Reading the values and metadata confirms or rejects
// it.
type candidate struct {
	path string
	kind recipelayout.Kind
}

// finder collects recipe candidates by listing znode names, as 'ls -R' does.
type finder struct {
	conn       *ops.Conn
	candidates map[candidate]bool
	unreadable ops.Failures

	// queueDirs holds the bookkeeping znodes of each queue that keeps no items beside them. It saves a second listing.
	queueDirs map[string][]string
}

// walk finds the candidates in the subtree at root.
func (f *finder) walk(ctx context.Context, root string) error {
	groups := newGroupFinder(f.conn)
	for v, err := range f.conn.ScanSome(ctx, root, ops.ScanOptions{HidePlaceholders: true}, f.childrenToVisit) {
		if err != nil {
			return err
		}
		if v.Err != nil {
			f.unreadable = append(f.unreadable, &ops.Error{Op: "status", Path: v.Path, Err: v.Err})
		}

		recognized := f.addCandidates(v.Path, v.Children)
		if err := groups.visit(ctx, &v, recognized); err != nil {
			return err
		}
	}

	paths, err := groups.finish(ctx)
	for _, path := range paths {
		f.candidates[candidate{path, recipelayout.Group}] = true
	}
	return err
}

// addCandidates records a candidate for each recipe whose layout matches the znode's name or its children's
// names. It reports whether the children belong to such a recipe, and so cannot be group members.
func (f *finder) addCandidates(path string, children []string) (recognized bool) {
	add := func(path string, kind recipelayout.Kind) { f.candidates[candidate{strings.Clone(path), kind}] = true }
	if basePath, kind := owningRecipe(path, children); kind != "" {
		add(basePath, kind)
		if kind != recipelayout.Once {
			return true
		}
	}

	for _, kind := range recipelayout.Recognize(children) {
		add(recipelayout.RecipeRoot(kind, path), kind)
		recognized = recognized || kind != recipelayout.Latch // group members can be named like latch hits

		if kind == recipelayout.Queue && !slices.ContainsFunc(children, recipelayout.IsItem) {
			isChild := func(name string) bool { return slices.Contains(children, name) }
			f.queueDirs[strings.Clone(path)] = filterNames(recipelayout.ParentZnodes(kind), isChild)
		}
	}
	return recognized
}

// owningRecipe returns the path and kind of the recipe that owns the znode at path. Some recipes keep
// metadata in a sibling znode, whose name is the recipe's name plus a suffix. kind is "" if path is not such
// a sibling.
func owningRecipe(path string, children []string) (basePath string, kind recipelayout.Kind) {
	basePath, kind = recipelayout.ParseSibling(path)
	if kind == "" || ops.CheckPath(basePath) != nil || basePath == "/" {
		return "", ""
	}
	foreign := func(name string) bool { return !slices.Contains(recipelayout.ParentZnodes(recipelayout.Queue), name) }
	if kind == recipelayout.Queue && (len(children) == 0 || slices.ContainsFunc(children, foreign)) {
		return "", ""
	}
	return basePath, kind
}

// childrenToVisit returns the children that the walk visits. It skips a recipe's clients, items and bookkeeping
// znodes, so a long queue costs only one listing.
func (f *finder) childrenToVisit(path string, children []string) []string {
	if _, kind := owningRecipe(path, children); kind == recipelayout.Queue || f.conn.IsReserved(path) {
		return nil
	}
	kinds := recipelayout.Recognize(children)
	if len(kinds) == 0 {
		return children
	}

	var dirs []string
	for _, kind := range kinds {
		// Still visit a semaphore's children, because "locks" is also a common name for application znodes.
		if kind != recipelayout.Semaphore {
			dirs = append(dirs, recipelayout.ParentZnodes(kind)...)
		}
	}

	keys := slices.Contains(kinds, recipelayout.Shards)
	var chosen []string
	for _, name := range children {
		if !recipelayout.IsEntry(name) && !slices.Contains(dirs, name) && !(keys && recipelayout.IsShardKey(name)) {
			chosen = append(chosen, name)
		}
	}
	return chosen
}

// checkSiblings adds candidates for recipes at root that keep metadata in root's siblings, which a walk of
// root's subtree would miss.
func (f *finder) checkSiblings(ctx context.Context, root string) error {
	paths, err := f.siblings(ctx, root)
	if err != nil {
		return err
	}

	all, err := f.conn.ReadAll(ctx, paths, wantNames)
	for i, sibling := range all {
		if errors.Is(sibling.Err, ops.ErrNoNode) {
			continue
		}
		if sibling.Err != nil {
			f.unreadable = append(f.unreadable, &ops.Error{Op: "status", Path: paths[i], Err: sibling.Err})
		}
		if basePath, kind := owningRecipe(paths[i], sibling.Children); kind != "" {
			f.candidates[candidate{basePath, kind}] = true
		}
	}
	return err
}

// siblings returns the paths that may belong to a recipe at root.
func (f *finder) siblings(ctx context.Context, root string) ([]string, error) {
	if root == "/" {
		return nil, nil
	}

	parent := ops.Parent(root)
	names, _, err := f.conn.Children(ctx, parent)
	switch {
	case errors.Is(err, ops.ErrNoAuth): // the parent cannot be listed, so try the well-known sibling names
		return recipelayout.Siblings(root), nil
	case errors.Is(err, ops.ErrNoNode):
		return nil, nil
	}

	var paths []string
	for _, name := range names {
		basePath, kind := recipelayout.ParseSibling(name)
		if (kind != "" && basePath == ops.Base(root)) || (kind == recipelayout.Once && recipelayout.FirstLock(basePath) == ops.Base(root)) {
			paths = append(paths, ops.Join(parent, name))
		}
	}
	return paths, err
}
