// Package selector warns about selectors that match nothing. A selector is a command-line argument that picks
// out data, such as a path pattern or an ACL identity. Without a warning, a typo in a selector would look
// like success.
//
// A command registers its selectors with a [Tracker], which is passed in the context to the code that does
// the matching.
package selector

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// Selector tracks one user-supplied argument that selects znodes, entries or fields.
type Selector struct {
	miss      string // warning to show if nothing matches
	hit       atomic.Bool
	warned    atomic.Bool
	mayBeIdle func() bool       // if set and it returns true, there is no warning for matching nothing
	inValue   func([]byte) bool // set only for selectors that match inside values
}

// Hit records a match.
func (s *Selector) Hit() { s.hit.Store(true) }

// isPending reports whether the selector has neither matched nor been warned about.
func (s *Selector) isPending() bool { return !s.hit.Load() && !s.warned.Load() }

// Tracker records which selectors of one command have matched. A nil Tracker is empty.
type Tally struct {
	// Unattended indicates that no user is watching. An unmatched subtree pattern then gets a warning only if
	// it looks like a mistake. The pattern may be meant for short-lived znodes such as locks, and under cron
	// every warning is an email.
	Unattended bool

	warn    func(string)
	partial atomic.Bool // see NotePartialSearch

	mu       sync.Mutex
	all      []*Selector
	subtrees []*subtreePattern
}

// New returns a Tracker that calls warn with each warning.
func New(warn func(string)) *Tally { return &Tally{warn: warn} }

type key struct{}

// With returns a context that carries t.
func With(ctx context.Context, t *Tally) context.Context { return context.WithValue(ctx, key{}, t) }

// From returns the Tracker in ctx, or nil.
func From(ctx context.Context) *Tally {
	t, _ := ctx.Value(key{}).(*Tally)
	return t
}

// Add registers a selector. Unless the caller calls [Selector.RecordMatch], [Tracker.WarnUnmatched] shows
// noMatchWarning.
func (t *Tally) Add(miss string) *Selector { return t.AddInValues(miss, nil) }

// AddValueSelector is like [Tracker.Add] for a selector that is tested against znode values. It counts as
// matched if matches returns true for any value passed to [Tracker.ObserveValue].
func (t *Tally) AddInValues(miss string, has func([]byte) bool) *Selector {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &Selector{miss: miss, inValue: has}
	t.all = append(t.all, s)
	return s
}

// ObserveValue tests data against the selectors registered with [Tracker.AddValueSelector].
func (t *Tally) SeeValue(data []byte) {
	for _, s := range t.selectors() {
		if s.inValue != nil && s.isPending() && s.inValue(data) {
			s.Hit()
		}
	}
}

// NameMisses warns once about each selector that has not matched. Call it after all candidates have been
// checked.
func (t *Tally) NameMisses() {
	for _, s := range t.selectors() {
		if !s.hit.Load() && (s.mayBeIdle == nil || !s.mayBeIdle()) {
			t.warnOnce(s, s.miss)
		}
	}
}

func (t *Tally) warnOnce(s *Selector, warning string) {
	if !s.warned.Swap(true) {
		t.warn(warning)
	}
}

func (t *Tally) selectors() []*Selector {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.all)
}
