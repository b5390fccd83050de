package filetree

import (
	"cmp"
	"path"
	"slices"
)

// Change is a difference between the disk and a [Recorder].
type Change struct {
	Action string // "create", "replace" or "delete"
	File   string // ends in "/" for an empty directory; other directories are implied by their files
}

// Changes returns the net effect of the recorded writes, sorted by name. Rewriting a file with identical
// content is not a change.
func (r *Recorder) Changes() ([]Change, error) {
	c := comparison{Recorder: r}
	err := c.compare(".", r.root, r.root)
	slices.SortFunc(c.changes, func(a, b Change) int { return cmp.Compare(a.File, b.File) })
	return c.changes, err
}

// comparison accumulates the result of [Recorder.Changes].
type comparison struct {
	*Recorder

	changes []Change
}

// compare adds the differences between the on-disk and recorded states of name. Either state may be nil.
func (c *comparison) compare(name string, old, now *node) error {
	switch {
	case old == now && now.entries == nil: // untouched by any write
		return nil
	case old == nil:
		return c.addAll("create", name, now)
	case now == nil:
		return c.addAll("delete", name, old)
	case old.mode.IsDir() != now.mode.IsDir():
		return cmp.Or(c.addAll("delete", name, old), c.addAll("create", name, now))
	case now.mode.IsDir():
		return c.compareEntries(name, old, now)
	case !c.sameContent(old, now):
		c.changes = append(c.changes, Change{"replace", name})
	}
	return nil
}

func (c *comparison) compareEntries(name string, old, now *node) error {
	if _, err := c.loadEntries(old); err != nil {
		return err
	}

	entries, err := c.loadEntries(now)
	for base, n := range entries {
		err = cmp.Or(err, c.compare(path.Join(name, base), old.diskEntries[base], n))
	}
	for base, n := range old.diskEntries {
		if entries[base] == nil {
			err = cmp.Or(err, c.compare(path.Join(name, base), n, nil))
		}
	}
	return err
}

// addAll adds a change for a file, or for every file below a directory.
func (c *comparison) addAll(action, name string, n *node) error {
	if !n.mode.IsDir() {
		c.changes = append(c.changes, Change{action, name})
		return nil
	}

	entries, err := c.loadEntries(n)
	if action == "delete" {
		entries = n.diskEntries
	}
	if len(entries) == 0 {
		c.changes = append(c.changes, Change{action, name + "/"})
	}
	for base, below := range entries {
		err = cmp.Or(err, c.addAll(action, path.Join(name, base), below))
	}
	return err
}
