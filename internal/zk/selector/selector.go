// Package selector warns about selectors that match nothing. A selector is a command-line argument that picks
// out data, such as a path pattern or an ACL identity. Without a warning, a typo in a selector would look
// like success.
//
// A command registers its selectors with a [Tally], which is passed in the context to the code that does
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
	noMatchWarning  string // warning to show if nothing matches
	matched         atomic.Bool
	warned          atomic.Bool
	mayMatchNothing func() bool       // if set and it returns true, there is no warning for matching nothing
	matchesValue    func([]byte) bool // set only for selectors that match inside values
}

// Hit records a match.
func (s *Selector) Hit() { s.matched.Store(true) }

// isPending reports whether the selector has neither matched nor been warned about.
func (s *Selector) isPending() bool { return !s.matched.Load() && !s.warned.Load() }

// Tally records which selectors of one command have matched. A nil Tally is empty.
type Tally struct {
	// Unattended indicates that no user is watching. An unmatched subtree pattern then gets a warning only if
	// it looks like a mistake. The pattern may be meant for short-lived znodes such as locks, and under cron
	// every warning is an email.
	Unattended bool

	warn          func(string)
	partialSearch atomic.Bool // see NotePartialSearch

	mu         sync.Mutex
	registered []*Selector
	subtrees   []*subtreePattern
}

// New returns a Tally that calls warn with each warning.
func New(warn func(string)) *Tally { return &Tally{warn: warn} }

type key struct{}

// With returns a context that carries t.
func With(ctx context.Context, t *Tally) context.Context { return context.WithValue(ctx, key{}, t) }

// From returns the Tally in ctx, or nil.
func From(ctx context.Context) *Tally {
	t, _ := ctx.Value(key{}).(*Tally)
	return t
}

// Add registers a selector. Unless the caller calls [Selector.Hit], [Tally.NameMisses] shows
// noMatchWarning.
func (t *Tally) Add(noMatchWarning string) *Selector { return t.AddInValues(noMatchWarning, nil) }

// AddInValues is like [Tally.Add] for a selector that is tested against znode values. It counts as
// matched if matches returns true for any value passed to [Tally.SeeValue].
func (t *Tally) AddInValues(noMatchWarning string, matches func([]byte) bool) *Selector {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &Selector{noMatchWarning: noMatchWarning, matchesValue: matches}
	t.registered = append(t.registered, s)
	return s
}

// SeeValue tests data against the selectors registered with [Tally.AddInValues].
func (t *Tally) SeeValue(data []byte) {
	for _, s := range t.selectors() {
		if s.matchesValue != nil && s.isPending() && s.matchesValue(data) {
			s.Hit()
		}
	}
}

// NameMisses warns once about each selector that has not matched. Call it after all candidates have been
// checked.
func (t *Tally) NameMisses() {
	for _, s := range t.selectors() {
		if !s.matched.Load() && (s.mayMatchNothing == nil || !s.mayMatchNothing()) {
			t.warnOnce(s, s.noMatchWarning)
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
	return slices.Clip(t.registered)
}
