package datadir

import (
	"context"
	"errors"
	"iter"
)

// Listing is [Dir.Changes] with what a reader needs to know besides.
type Listing struct {
	Filter

	dir       *Dir
	changes   iter.Seq2[*Change, error]
	fold      bool
	recursive recursiveDeletes
	listed    bool // there was a change
}

// List prepares a listing. With fold it has one change for each recursive delete, and reads the logs twice.
func (d *Dir) List(ctx context.Context, f Filter, fold bool) *Listing {
	return &Listing{Filter: f, dir: d, changes: d.Changes(ctx, f), fold: fold}
}

// Changes yields the changes, once.
func (l *Listing) Changes() iter.Seq2[*Change, error] {
	return func(yield func(*Change, error) bool) {
		for c, err := range l.changes {
			if err == nil && (l.fold || l.Path != "/") {
				l.recursive.Add(c)
			}
			l.listed = l.listed || err == nil
			if !l.fold && !yield(c, err) {
				return
			}
		}
		if l.fold {
			foldDeletions(l.changes, l.Deletions())(yield)
		}
	}
}

// IsEmpty reports whether [Listing.Changes] has yielded no change.
func (l *Listing) IsEmpty() bool { return !l.listed }

// Deletions returns the recursive deletes among the changes of a subtree.
func (l *Listing) Deletions() []Deletion { return l.recursive.All() }

// Whole returns one of the [Listing.Deletions] with the deletes that it has before the period of the filter.
func (l *Listing) Whole(ctx context.Context, d Deletion) (Deletion, error) {
	if l.Since.IsZero() {
		return d, nil
	}
	var all recursiveDeletes
	for c, err := range l.dir.Changes(ctx, Filter{Path: d.Path, Session: d.Session, Until: Point{Zxid: d.Last.Zxid}}) {
		if err == nil {
			all.Add(c)
		} else if !errors.Is(err, ErrData) { // damage before the period is not the listing's concern
			return d, err
		}
	}
	for _, whole := range all.All() {
		if whole.Path == d.Path && whole.Last.Zxid == d.Last.Zxid {
			return whole, nil
		}
	}
	return d, nil
}

// Coverage returns the span of the logs, and whether the listing alone would mislead: it is empty, or the logs
// lack the start of its period.
func (l *Listing) Coverage(ctx context.Context) (s Span, misleads bool, err error) {
	s, err = l.dir.Span(ctx)
	return s, !l.listed || (s.Lacks(l.Filter) && !l.dir.single()), err
}
