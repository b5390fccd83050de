// Package reserve lets the calls that share a session take turns with a znode name.
//
// The servers record only which session owns an ephemeral znode. If its name is fixed, as for a queue's claim or a
// group's member, two calls on one session cannot tell whose znode it is. A call therefore reserves the name before
// it creates or deletes such a znode.
package reserve

import (
	"context"
	"sync"
)

// Table holds the reservations of one session. The zero value is an empty table.
//
// ops.Conn embeds a Table. A Table must have no exported methods or fields, because they would become part of the
// public API.
type Table struct {
	mu    sync.Mutex
	names map[string]*Name
}

func (t *Table) reservationTable() *Table { return t }

// Session is implemented by *ops.Conn.
type Session interface{ reservationTable() *Table }

// Name is a reserved znode path. Only the call that has reserved it may use it.
type Name struct {
	// Owner optionally identifies the handle that owns the znode. It is kept from one reservation to the next.
	Owner any

	table *Table
	path  string
	freed chan struct{} // closed by Free; nil while the name is not reserved
}

// Try reserves path, or returns nil if another call has reserved it.
func Try(s Session, path string) *Name {
	name, _ := s.reservationTable().tryReserve(path)
	return name
}

// Await reserves path. It fails with ctx.Err() only if it has to wait for another call.
func Await(ctx context.Context, s Session, path string) (*Name, error) {
	for {
		name, freed := s.reservationTable().tryReserve(path)
		if name != nil {
			return name, nil
		}

		select {
		case <-freed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// tryReserve returns either the reserved name, or a channel that is closed when the name is free.
func (t *Table) tryReserve(path string) (*Name, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.names == nil {
		t.names = make(map[string]*Name)
	}
	name := t.names[path]
	if name == nil {
		name = &Name{table: t, path: path}
		t.names[path] = name
	}

	if name.freed != nil {
		return nil, name.freed
	}
	name.freed = make(chan struct{})
	return name, nil
}

// Free ends the reservation. It must be called exactly once.
func (n *Name) Free() {
	n.table.mu.Lock()
	defer n.table.mu.Unlock()

	close(n.freed)
	n.freed = nil
	if n.Owner == nil {
		delete(n.table.names, n.path)
	}
}
