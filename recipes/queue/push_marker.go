package queue

import (
	"context"
	"fmt"
	"sync"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/reserve"
)

// maxMarkers limits the markers of a session in one queue, and so the number of its overlapping pushes. Markers
// last as long as the session, count towards quotas, and are listed by every push that uses a pushToken.
const maxMarkers = 16

// marker is an ephemeral znode that holds the ID of the last push that has used it. Only one push may use a marker
// at a time, because a second one would overwrite the proof that the first was applied.
type marker struct {
	pool   *markerPool
	suffix string // follows the session ID in the znode's name

	// What earlier pushes have found out. It saves a rejected transaction.
	session int64 // the session that the following fields describe
	exists  bool  // the znode has been created
	isLocal bool  // this is a ZooKeeper local session, which cannot own ephemeral znodes
}

// markerPool holds the markers of one Conn in one queue. It grows only when all its markers are in use, so a
// producer that pushes sequentially has a single marker.
type markerPool struct {
	inUse chan struct{} // a semaphore with a value for each marker in use

	mu   sync.Mutex
	idle []*marker
	size int
}

// takeMarker returns a marker that no other push is using, which the caller must free. It fails with ctx.Err() only
// if it has to wait.
func (q *Queue) takeMarker(ctx context.Context) (*marker, error) {
	p, err := q.sharedMarkers(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.awaitRoom(ctx); err != nil {
		return nil, err
	}
	m := p.pop()

	// A one-shot session may have been replaced since the marker was last used.
	if id := q.conn.SessionID(); id != m.session {
		*m = marker{pool: p, suffix: m.suffix, session: id}
	}
	return m, nil
}

// sharedMarkers returns the pool that all Queue values for this path and Conn share. It is stored as the owner of
// the markers' parent in the Conn's reservations.
func (q *Queue) sharedMarkers(ctx context.Context) (*markerPool, error) {
	parent, err := reserve.Await(ctx, q.conn.Conn, q.metaPath(recipelayout.QueuePushing))
	if err != nil {
		return nil, err
	}
	defer parent.Free()

	p, ok := parent.Owner.(*markerPool)
	if !ok {
		p = &markerPool{inUse: make(chan struct{}, maxMarkers)}
		parent.Owner = p
	}
	return p, nil
}

// awaitRoom acquires the semaphore. If there is room it ignores ctx, so that the push's request reports the error.
func (p *markerPool) awaitRoom(ctx context.Context) error {
	select {
	case p.inUse <- struct{}{}:
		return nil
	default:
	}

	select {
	case p.inUse <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pop returns the most recently freed marker, or a new one if none is idle.
func (p *markerPool) pop() *marker {
	p.mu.Lock()
	defer p.mu.Unlock()

	if last := len(p.idle) - 1; last >= 0 {
		m := p.idle[last]
		p.idle = p.idle[:last]
		return m
	}

	m := &marker{pool: p}
	if p.size > 0 {
		m.suffix = fmt.Sprintf("-%d", p.size)
	}
	p.size++
	return m
}

// free makes m available to other pushes.
func (m *marker) free() {
	p := m.pool
	p.mu.Lock()
	p.idle = append(p.idle, m)
	p.mu.Unlock()

	<-p.inUse
}

// markerPath returns the path of m's znode on the current session.
func (q *Queue) markerPath(m *marker) string {
	return q.metaPath(recipelayout.QueuePushing, fmt.Sprintf("%x%s", uint64(q.conn.SessionID()), m.suffix))
}
