// Package selector warns about command-line patterns, mappings and identities that match nothing. Without a
// warning, a typo in one of them would look like success.
//
// A command registers its selectors with a [Tally], which is passed in the context to the code that does the
// matching.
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
	mayBeIdle func() bool       // if set, reports whether a miss is no sign of a mistake
	inValue   func([]byte) bool // set only for selectors that match inside values
}

// Hit records a match.
func (s *Selector) Hit() { s.hit.Store(true) }

// isPending reports whether the selector has neither matched nor been warned about.
func (s *Selector) isPending() bool { return !s.hit.Load() && !s.warned.Load() }

// Tally holds the selectors of one command. A nil Tally is empty.
type Tally struct {
	// Unattended suppresses the warning for a plausible subtree pattern. Its znodes may exist only at times,
	// as locks do, and under cron every warning is an email.
	Unattended bool

	warn    func(string)
	partial atomic.Bool // see NotePartialSearch

	mu       sync.Mutex
	all      []*Selector
	subtrees []*subtreePattern
}

// New returns a Tally that gives its warnings to warn.
func New(warn func(string)) *Tally { return &Tally{warn: warn} }

type key struct{}

// With returns a context that carries t.
func With(ctx context.Context, t *Tally) context.Context { return context.WithValue(ctx, key{}, t) }

// From returns the Tally of a context, or nil.
func From(ctx context.Context) *Tally {
	t, _ := ctx.Value(key{}).(*Tally)
	return t
}

// Add registers a selector. The caller must call Hit for a match; otherwise miss is shown as a warning.
func (t *Tally) Add(miss string) *Selector { return t.AddInValues(miss, nil) }

// AddInValues registers a selector that matches if has returns true for any value passed to [Tally.SeeValue].
func (t *Tally) AddInValues(miss string, has func([]byte) bool) *Selector {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &Selector{miss: miss, inValue: has}
	t.all = append(t.all, s)
	return s
}

// SeeValue tests data against the selectors registered with [Tally.AddInValues].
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
