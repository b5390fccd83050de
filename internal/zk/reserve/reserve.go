// Package reserve lets the calls that share a session take turns with a znode name.
//
// The servers record only which session owns an ephemeral znode. If its name is fixed, as for a queue's claim or a
// group's member, two calls on one session cannot tell whose znode it is. A call therefore reserves the name before
// it creates or deletes such a znode. Calls also take turns at a compare-and-set, where all but one of them would
// fail.
package reserve

import (
	"context"
	"slices"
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

	table    *Table
	path     string
	reserved bool
	waiters  []chan struct{} // in order of arrival; Free hands the name to the first by closing its channel
}

// Try reserves path, or returns nil if another call has reserved it.
func Try(s Session, path string) *Name {
	t := s.reservationTable()
	t.mu.Lock()
	defer t.mu.Unlock()

	name := t.lookUp(path)
	if name.reserved {
		return nil
	}
	name.reserved = true
	return name
}

// Await reserves path. Waiting calls get it in order of arrival, so that a busy caller cannot starve the others.
// Await fails with ctx.Err() only if it has to wait for another call.
func Await(ctx context.Context, s Session, path string) (*Name, error) {
	name, turn := s.reservationTable().reserveOrEnqueue(path)
	if turn == nil {
		return name, nil
	}

	select {
	case <-turn:
		return name, nil
	case <-ctx.Done():
		name.stopWaiting(turn)
		return nil, ctx.Err()
	}
}

// lookUp returns the entry for path, and adds it if necessary. The caller must hold t.mu.
func (t *Table) lookUp(path string) *Name {
	if t.names == nil {
		t.names = make(map[string]*Name)
	}

	name := t.names[path]
	if name == nil {
		name = &Name{table: t, path: path}
		t.names[path] = name
	}
	return name
}

// reserveOrEnqueue reserves path if it is free. Otherwise it also returns a channel that is closed when the name
// has been handed to the caller.
func (t *Table) reserveOrEnqueue(path string) (name *Name, turn chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()

	name = t.lookUp(path)
	if name.reserved {
		turn = make(chan struct{})
		name.waiters = append(name.waiters, turn)
	}
	name.reserved = true
	return name, turn
}

// stopWaiting removes a waiter. If the name has just been handed to it, the name goes to the next one.
func (n *Name) stopWaiting(turn chan struct{}) {
	n.table.mu.Lock()
	defer n.table.mu.Unlock()

	if i := slices.Index(n.waiters, turn); i >= 0 {
		n.waiters = slices.Delete(n.waiters, i, i+1)
		return
	}
	n.passOn()
}

// Free ends the reservation. It must be called exactly once.
func (n *Name) Free() {
	n.table.mu.Lock()
	defer n.table.mu.Unlock()

	n.passOn()
}

// passOn hands the name to the first waiter, or frees it if there is none. The caller must hold the table's mutex.
func (n *Name) passOn() {
	if len(n.waiters) > 0 {
		close(n.waiters[0])
		n.waiters = n.waiters[1:]
		return
	}

	n.reserved = false
	if n.Owner == nil {
		delete(n.table.names, n.path)
	}
}
