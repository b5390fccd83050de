package journal

import (
	"context"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

// Changes returns the changes of an entry, parents before children.
func (j Journal) Changes(id int) ([]Change, error) {
	_, changes, err := j.readEntry(id, true)
	slices.SortStableFunc(changes, func(a, b Change) int { return strings.Compare(sortKey(a.Path), sortKey(b.Path)) })
	return changes, err
}

// selectPart narrows an undo to the subtrees that match part, a path or glob. It also keeps the deleted
// parents needed to restore them.
func selectPart(ctx context.Context, ensembles []*ensembleChanges, part string) error {
	p, patternErr := pattern.ParseSubtrees(part)
	part = pattern.Plain(part)
	covers := func(path string) bool { return strings.HasPrefix(path+"/", strings.TrimSuffix(part, "/")+"/") }

	selected := 0
	for _, s := range ensembles {
		wanted := make(map[string]bool)
		deleted := make(map[string]bool)
		for _, c := range s.changes {
			deleted[c.Path] = c.New == nil
			if covers(c.Path) || (patternErr == nil && p.Covers(c.Path)) {
				wanted[c.Path] = true
			}
		}

		if err := addMissingParents(ctx, s.conn, wanted, deleted); err != nil {
			return err
		}
		for _, c := range s.changes {
			if missing, checked := wanted[c.Path]; checked && !missing {
				s.existingParents = append(s.existingParents, c)
			}
		}

		s.changes = slices.DeleteFunc(s.changes, func(c Change) bool { return !wanted[c.Path] })
		selected += len(s.changes)
	}

	if selected == 0 {
		return errtext.New(ops.ErrNoNode, "nothing to undo at %s: the original command made no changes there", part)
	}
	return nil
}

// addMissingParents adds the deleted ancestors of the wanted znodes to wanted. The value is false for those
// that have been recreated since.
func addMissingParents(ctx context.Context, c *ops.Conn, wanted, deleted map[string]bool) error {
	var parents []string
	seen := make(map[string]bool)
	for path := range wanted {
		for path = ops.Parent(path); deleted[path] && !wanted[path] && !seen[path]; path = ops.Parent(path) {
			seen[path] = true
			parents = append(parents, path)
		}
	}

	for _, path := range parents {
		_, exists, err := c.Exists(ctx, path)
		if err != nil {
			return err
		}
		wanted[path] = !exists
	}
	return nil
}

// deletesMoreThanItRestores reports whether an undo would reduce the number of znodes, ignoring implicitly
// created parents.
func deletesMoreThanItRestores(ensembles []*ensembleChanges) bool {
	balance := 0
	for _, s := range ensembles {
		for _, c := range s.changes {
			switch {
			case c.New == nil:
				balance++
			case c.Old == nil && !c.Parent:
				balance--
			}
		}
	}
	return balance < 0
}
