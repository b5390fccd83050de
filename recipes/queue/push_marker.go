package queue

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/reserve"
	"github.com/zooctl/zooctl/internal/zk/session"
)

const (
	// maxMarkers limits the overlapping pushes of a session to one queue.
	maxMarkers = 256

	// maxIdleMarkers limits the markers that are kept for later pushes. They last as long as the session, count
	// towards quotas, and are listed by every push that uses a pushToken.
	maxIdleMarkers = 16
)

// marker is an ephemeral znode that holds the ID of the last push that has used it. Only one push may use a marker
// at a time, because a second one would overwrite the proof that the first was applied.
type marker struct {
	pool   *markerPool
	suffix string // follows the session ID in the znode's name

	// What earlier pushes have found out. It saves a rejected transaction.
	session int64 // the session that the following fields describe
	exists  bool  // the znode has been created, or may have been
	isLocal bool  // this is a ZooKeeper local session, which cannot own ephemeral znodes
}

// markerPool holds the markers of one Conn in one queue. It grows only when all its markers are in use, so a
// producer that pushes sequentially has a single marker.
type markerPool struct {
	inUse   *semaphore.Weighted // counts the markers that are in use or being deleted
	deleted atomic.Int64        // number of surplus markers that have been deleted

	mu    sync.Mutex
	idle  []*marker
	named int // number of names that have been handed out
}

// take returns a marker that no other push is using, which the caller must free. It fails with ctx.Err() only if it
// has to wait. Otherwise the push's request reports that error.
func (p *markerPool) take(ctx context.Context, sessionID func() int64) (*marker, error) {
	if !p.inUse.TryAcquire(1) {
		if err := p.inUse.Acquire(ctx, 1); err != nil {
			return nil, err
		}
	}
	m := p.pop()

	// A one-shot session may have been replaced since the marker was last used.
	if id := sessionID(); id != m.session {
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
		p = &markerPool{inUse: semaphore.NewWeighted(maxMarkers)}
		parent.Owner = p
	}
	return p, nil
}

// settle waits until the pushes in flight have ended, and their surplus markers have been deleted.
func (p *markerPool) settle(ctx context.Context) error {
	err := p.inUse.Acquire(ctx, maxMarkers)
	if err == nil {
		p.inUse.Release(maxMarkers)
	}
	return err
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
	if p.named > 0 {
		m.suffix = fmt.Sprintf("-%d", p.named)
	}
	p.named++
	return m
}

// freeMarker ends a push's use of m. If enough markers are idle, it deletes m in the background, so that the push
// need not wait for another round trip.
func (q *Queue) freeMarker(ctx context.Context, m *marker) {
	p := m.pool
	switch {
	case m.isLocal:
		p.keep(m, maxMarkers) // it has no znode, so keeping it costs nothing
	case !m.exists:
		// Keeping it could displace a marker that has a znode.
	case !p.keep(m, maxIdleMarkers):
		go q.deleteMarker(ctx, m)
		return
	}
	p.inUse.Release(1)
}

// deleteMarker deletes a surplus marker, and only then makes room for another. It returns when the session ends, at
// the latest.
func (q *Queue) deleteMarker(ctx context.Context, m *marker) {
	p := m.pool
	defer p.inUse.Release(1)

	// This write is tracked separately, because it leaves no doubt about any item.
	ctx = session.TrackWrites(session.WithoutFence(context.WithoutCancel(ctx)))
	if err := q.conn.DeleteSurely(ctx, q.markerPath(m)); err != nil {
		p.keep(m, maxMarkers) // producers are not required to have delete permission
		return
	}
	p.deleted.Add(1)
}

// keep adds m to the idle markers and reports true, unless there are limit of them already.
func (p *markerPool) keep(m *marker, limit int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(p.idle) >= limit {
		return false
	}
	p.idle = append(p.idle, m)
	return true
}

// markerPath returns the path of m's znode on the current session.
func (q *Queue) markerPath(m *marker) string {
	return q.metaPath(recipelayout.QueuePushing, fmt.Sprintf("%x%s", uint64(q.conn.SessionID()), m.suffix))
}
