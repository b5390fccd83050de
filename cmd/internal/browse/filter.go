package browse

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/ops"
)

// promptFilter prompts for a filter and applies it as the user types. It filters the selected znode's children
// if the znode is expanded, and its siblings otherwise.
func (p *page) promptFilter() {
	d := p.root.find(p.selected)
	if d == nil {
		d = p.root.find(ops.Parent(p.selected))
	}
	if d == nil {
		return // the parent has just been deleted
	}

	narrow := func(typed string) {
		d.setFilter(typed)
		if _, shown := p.root.rowIndex(p.selected); shown && p.selected != d.path {
			return
		}
		p.selected = d.path
		if len(d.names) > 0 {
			p.selected = ops.Join(d.path, d.names[0])
		}
	}

	p.prompt = &prompt{
		question: "Filter the children of " + d.path + ": ",
		input:    d.filter,
		onChange: narrow,
		onCancel: func() { narrow("") },
		onSubmit: func(string) {},
	}
}

// setFilter shows only the children whose names contain filter, ignoring case.
func (b *branch) setFilter(filter string) {
	b.filter = filter
	b.setChildren(b.allChildren)
}

// firstFiltered returns the first expanded znode that has a filter, or nil.
func (b *branch) firstFiltered() *branch {
	if b.filter != "" {
		return b
	}
	for _, sub := range b.expanded {
		if found := sub.firstFiltered(); found != nil {
			return found
		}
	}
	return nil
}

// clearFilters removes the filters of b and its expanded descendants.
func (b *branch) clearFilters() {
	for n := b.firstFiltered(); n != nil; n = b.firstFiltered() {
		n.setFilter("")
	}
}

// listing holds a znode's child names. They are sorted and case-folded in the background to keep key handling
// fast.
type listing struct {
	names  []string // in the order of children.Compare
	folded []string // each name in lower case, followed by its decoded form if that differs
}

func newListing(names []string) listing {
	slices.SortFunc(names, children.Compare)
	l := listing{names, make([]string, len(names))}
	for i, name := range names {
		if shown := render.ReadableName(name); shown != name {
			name += "\x00" + shown
		}
		l.folded[i] = foldCase(name)
	}
	return l
}

// namesContaining returns the names that contain text, ignoring case.
func (l listing) namesContaining(text string) []string {
	if text == "" {
		return l.names
	}
	text = foldCase(text)
	kept := make([]string, 0, len(l.names))
	for i, name := range l.folded {
		if strings.Contains(name, text) {
			kept = append(kept, l.names[i])
		}
	}
	return kept
}
