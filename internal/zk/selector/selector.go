// Package selector counts what the patterns, maps and identities of a command line match, and names those that
// match nothing: a mistyped one would otherwise look like a success.
//
// A command adds its selectors to a [Tally], which travels in the context to the code that does the matching.
package selector

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// Selector is one word of the user's that picks znodes, entries or fields.
type Selector struct {
	miss    string // the warning if it has no hit
	hit     atomic.Bool
	named   atomic.Bool
	inValue func([]byte) bool // nil unless it picks a part of values
}

// Hit records a match.
func (s *Selector) Hit() { s.hit.Store(true) }

// isPending reports whether a hit would still change what the user is told.
func (s *Selector) isPending() bool { return !s.hit.Load() && !s.named.Load() }

// Tally has the selectors of one command. A nil Tally has none.
type Tally struct {
	warn func(string)

	mu       sync.Mutex
	all      []*Selector
	subtrees []*subtrees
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

// Add adds a selector whose hits the caller records. miss is the warning if there is none.
func (t *Tally) Add(miss string) *Selector { return t.AddInValues(miss, nil) }

// AddInValues adds a selector that is hit by each value of [Tally.SeeValue] for which has is true.
func (t *Tally) AddInValues(miss string, has func([]byte) bool) *Selector {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &Selector{miss: miss, inValue: has}
	t.all = append(t.all, s)
	return s
}

// SeeValue records the hits of the selectors that pick parts of values.
func (t *Tally) SeeValue(data []byte) {
	for _, s := range t.selectors() {
		if s.inValue != nil && s.isPending() && s.inValue(data) {
			s.Hit()
		}
	}
}

// NameMisses warns of the selectors without a hit, of each at most once. Call it when all candidates were seen.
func (t *Tally) NameMisses() {
	for _, s := range t.selectors() {
		if !s.hit.Load() {
			t.name(s, s.miss)
		}
	}
}

func (t *Tally) name(s *Selector, warning string) {
	if !s.named.Swap(true) {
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
