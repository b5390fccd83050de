package datadir

import (
	"context"
	"errors"
	"iter"
)

// Listing wraps [Dir.Changes], and also detects recursive deletes and reports the time range that the logs
// cover.
type Listing struct {
	Filter

	dir                   *Dir
	changes               iter.Seq2[*Change, error]
	foldsRecursiveDeletes bool
	recursive             recursiveDeletes
	anyMatched            bool // at least one change matched the filter
}

// List prepares a listing. If fold is true, each recursive delete is collapsed into one change, which
// requires reading the logs twice.
func (d *Dir) List(ctx context.Context, f Filter, fold bool) *Listing {
	return &Listing{Filter: f, dir: d, changes: d.Changes(ctx, f), foldsRecursiveDeletes: fold}
}

// Changes returns a single-use iterator over the changes.
func (l *Listing) Changes() iter.Seq2[*Change, error] {
	return func(yield func(*Change, error) bool) {
		for c, err := range l.changes {
			if err == nil && (l.foldsRecursiveDeletes || l.Path != "/") {
				l.recursive.Add(c)
			}
			l.anyMatched = l.anyMatched || err == nil
			if !l.foldsRecursiveDeletes && !yield(c, err) {
				return
			}
		}
		if l.foldsRecursiveDeletes {
			foldDeletions(l.changes, l.Deletions())(yield)
		}
	}
}

// IsEmpty reports whether [Listing.Changes] has yielded no change.
func (l *Listing) IsEmpty() bool { return !l.anyMatched }

// Deletions returns the recursive deletes found while iterating over [Listing.Changes]. They are detected
// only if the listing collapses them or is limited to a subtree.
func (l *Listing) Deletions() []Deletion { return l.recursive.All() }

// FullDeletion extends d, which comes from [Listing.Deletions], with any of its deletes that precede the
// filter's time range.
func (l *Listing) FullDeletion(ctx context.Context, d Deletion) (Deletion, error) {
	if l.Since.IsZero() {
		return d, nil
	}

	var all recursiveDeletes
	for c, err := range l.dir.Changes(ctx, Filter{Path: d.Path, Session: d.Session, Until: Point{Zxid: d.Last.Zxid}}) {
		if err == nil {
			all.Add(c)
		} else if !errors.Is(err, ErrBadData) { // ignore damage, which may lie before the listed range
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

// Coverage returns the range of history that the logs cover. mayBeIncomplete is true if the user needs to see
// that range, because the listing is empty or the logs do not cover the start of the requested range.
func (l *Listing) Coverage(ctx context.Context) (s Span, mayBeIncomplete bool, err error) {
	s, err = l.dir.Span(ctx)
	return s, !l.anyMatched || (s.MissesStartOf(l.Filter) && !l.dir.isSingleFile()), err
}
