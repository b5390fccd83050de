// Package catchup gives package backup the operations of an ops.Tail that are not part of the public API.
//
// Package ops imports this package, so its types appear as type parameters: N is ops.Notice, and V is ops.Visit.
package catchup

import "context"

// Tail has the operations that bring a copy of a subtree up to date with a watch.
type Tail[N, V any] interface {
	// Err returns ops.ErrMissed if events may have been lost. Otherwise every reply so far came over the
	// connection that has the watch.
	Err() error

	// Drain removes the pending notices, without waiting for any. They cover every change up to zxid, which is
	// that of the last reply, and possibly later ones. The results are valid only if Err then returns nil.
	Drain() (notices []N, zxid int64)

	// ReadAtOnce reads the values and Stats of at most [MaxPaths] znodes in one round trip. If withACL is set, it
	// reads each ACL after the Stat.
	ReadAtOnce(ctx context.Context, paths []string, withACL bool) ([]*V, error)
}

// MaxPaths limits the znodes in one call of ReadAtOnce, and thus the size of the replies.
const MaxPaths = 32

// Hook is embedded in ops.Tail, where it adds no exported field or method.
type Hook[N, V any] struct{ tail Tail[N, V] }

// NewHook returns a Hook for which [Of] returns tail.
func NewHook[N, V any](tail Tail[N, V]) Hook[N, V] { return Hook[N, V]{tail} }

func (h *Hook[N, V]) hook() Tail[N, V] { return h.tail } //nolint:unused // Of calls it through an interface

// Of returns the internal operations of an ops.Tail.
func Of[N, V any](t interface{ hook() Tail[N, V] }) Tail[N, V] { return t.hook() }
