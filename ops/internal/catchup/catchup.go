// Package catchup gives packages backup and watch the operations of an ops.Tail that are not part of the public API.
//
// Package ops imports this package, so ops.Visit appears as the type parameter V.
package catchup

import (
	"context"
	"errors"
)

// ErrOverflow means that a Tail has dropped events, because too many znodes had one.
var ErrOverflow = errors.New("too many znodes have changed")

// Tail has the operations that bring a copy of a subtree up to date with a watch.
type Tail[V any] interface {
	// Err returns ops.ErrMissed or [ErrOverflow] if events may have been lost. Otherwise every reply so far came over
	// the connection that has the watch.
	Err() error

	// Read reads the values and Stats at paths, which must not be empty, and then the ACLs at aclPaths. Each ACL has
	// its own Stat. Read normally sends one multiRead, and returns one Cut. If the server limits the size of a
	// multiRead, Read pipelines several, with the first paths in the last one.
	Read(ctx context.Context, paths, aclPaths []string) (cuts []Cut[V], acls []*V, err error)

	// Capacity returns how many values Read can read in one round trip, as far as the server's limits are known.
	Capacity() int

	// ReadAtOnce is like Read, but also reads the child lists at listPaths, and fails rather than send more than
	// one multiRead.
	ReadAtOnce(ctx context.Context, paths, listPaths, aclPaths []string) (cut Cut[V], acls []*V, err error)

	// Peek is like ReadAtOnce, but leaves the watch events pending. The Cut has no Changes.
	Peek(ctx context.Context, paths, listPaths []string) (Cut[V], error)
}

// Cut is the result of one atomic read, with the watch events that arrived before its reply.
type Cut[V any] struct {
	Zxid    int64    // the last transaction that the read reflects
	Changes []Change // all events between the previous Cut and Zxid

	Values []*V
	Lists  []*V
}

// Change summarizes the watch events for one znode.
type Change struct {
	Path                      string
	Created, Changed, Deleted int
	Zxid                      int64 // of the last event; 0 on servers before 3.9
	Gone                      bool  // the last event is a deletion
}

// Hook is embedded in ops.Tail, where it adds no exported field or method.
type Hook[V any] struct{ tail Tail[V] }

// NewHook returns a Hook for which [Of] returns tail.
func NewHook[V any](tail Tail[V]) Hook[V] { return Hook[V]{tail} }

func (h *Hook[V]) hook() Tail[V] { return h.tail } //nolint:unused // Of calls it through an interface

// Of returns the internal operations of an ops.Tail.
func Of[V any](t interface{ hook() Tail[V] }) Tail[V] { return t.hook() }
