// Package dryrun has the log of a preview. Under a context that carries one, package ops sends no write: it adds the
// write to the log, and answers it itself. So a preview can run the code of the write.
package dryrun

import (
	"context"
	"iter"
	"sync"
)

// Action is what a write does to a znode.
type Action byte

// The actions.
const (
	Create Action = iota
	Change        // of the value or the ACL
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

// Log has the writes of one preview, each once. Several goroutines may use it.
type Log struct {
	mu      sync.Mutex
	entries []entry
	index   map[Write]struct{}
}

type key struct{}

// With returns a context under which writes go to l.
func With(ctx context.Context, l *Log) context.Context { return context.WithValue(ctx, key{}, l) }

// From returns the log of a preview, or nil if writes under ctx are sent.
func From(ctx context.Context) *Log {
	l, _ := ctx.Value(key{}).(*Log)
	return l
}

// Add records a write of a session. A change of a znode that the preview has created is part of the creation.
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

// All yields the writes so far in their order, with the sessions that would have sent them.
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
