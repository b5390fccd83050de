// Package dryrun records the writes of a dry run. If a context carries a [Log], package ops adds each write
// to the log and simulates the reply instead of sending the write. A dry run can therefore use the same code
// as a real run.
package dryrun

import (
	"context"
	"iter"
	"sync"
)

// Action is the kind of a write.
type Action byte

// The actions.
const (
	Create Action = iota
	Change        // sets the value or the ACL
	Delete
)

func (a Action) String() string { return [...]string{"create", "change", "delete"}[a] }

// Write is a write that was not sent.
type Write struct {
	Action Action
	Path   string // without the chroot
}

type entry struct {
	write   Write
	session any
}

// Log holds the writes of one dry run, without duplicates. It is safe for concurrent use.
type Log struct {
	mu      sync.Mutex
	entries []entry
	index   map[Write]struct{}
}

type key struct{}

// With returns a context whose writes are recorded in l instead of being sent.
func With(ctx context.Context, l *Log) context.Context { return context.WithValue(ctx, key{}, l) }

// From returns the Log in ctx, or nil if this is not a dry run.
func From(ctx context.Context) *Log {
	l, _ := ctx.Value(key{}).(*Log)
	return l
}

// Add records a write by session. It ignores duplicates, and changes to a znode that this dry run created.
func (l *Log) Add(session any, w Write) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, repeated := l.index[w]
	if _, isNew := l.index[Write{Create, w.Path}]; repeated || (isNew && w.Action == Change) {
		return
	}
	if l.index == nil {
		l.index = make(map[Write]struct{})
	}
	l.index[w] = struct{}{}
	l.entries = append(l.entries, entry{w, session})
}

// Has reports whether a write is recorded.
func (l *Log) Has(w Write) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, has := l.index[w]
	return has
}

// All yields the recorded writes in order, each with the session that would have sent it.
func (l *Log) All() iter.Seq2[Write, any] {
	l.mu.Lock()
	defer l.mu.Unlock()
	entries := l.entries
	return func(yield func(Write, any) bool) {
		for _, e := range entries {
			if !yield(e.write, e.session) {
				return
			}
		}
	}
}
