package barrier

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// A znode can outlive the connection that could have deleted it. On ClickHouse Keeper, a session ends for the client
// with its connection, but keeps its znodes until the timeout. On ZooKeeper, the same is true of a session that was
// closed during an outage. A caller that waits again with a new session would then count twice.
//
// Only the process itself knows which znodes are such orphans, because several of its goroutines may be separate
// members. It therefore keeps a record of each wait, and deletes the orphans before it creates another znode. Once a
// znode is deleted, no round can admit it.

// waitRecord describes the znode of one call that waits at a barrier.
type waitRecord struct {
	servers []string
	path    string // includes the chroot
	role    role
	session int64
	lost    <-chan struct{} // closed when the session has ended

	// Protected by waits.mu:
	guid       string // the start of the znode's name; "" before the first create request
	unanswered bool   // a create request with guid may still be applied
	takenOver  bool   // another wait uses guid now
}

// role holds the settings that a znode's GUID encodes.
type role struct {
	n     int
	id    string
	halts bool
}

// waits holds the records of the waits in progress, and of those that may have left an orphan.
var waits struct {
	mu  sync.Mutex
	all []*waitRecord
}

// maxOrphanAge limits how long a record is kept for a caller that never waits again. It is far above any session
// timeout, because sessions do not expire during an outage.
const maxOrphanAge = 24 * time.Hour

// beginWait records a wait at the barrier at path. The caller must call end.
func beginWait(c *ops.Conn, path string, as role) *waitRecord {
	r := &waitRecord{servers: c.SessionHandle().Servers, path: c.Absolute(path), role: as, session: c.SessionID(), lost: c.Lost()}

	waits.mu.Lock()
	defer waits.mu.Unlock()
	waits.all = append(waits.all, r)
	return r
}

// end discards the record, unless the wait has failed and could not delete its znode.
func (r *waitRecord) end(err error) {
	waits.mu.Lock()
	defer waits.mu.Unlock()

	mayBeOrphan := err != nil && r.guid != "" && await.IsClosed(r.lost)
	if !mayBeOrphan {
		r.discardLocked()
		return
	}

	time.AfterFunc(maxOrphanAge, func() { r.discard() })
}

// reclaim keeps other waits from taking over the GUID of a wait that has ended, because its own caller continues to
// use it. It reports false if that has already happened.
func (r *waitRecord) reclaim() bool {
	waits.mu.Lock()
	defer waits.mu.Unlock()

	r.unanswered = false
	return !r.takenOver
}

// discard removes the record, and reports whether it was still there.
func (r *waitRecord) discard() bool {
	waits.mu.Lock()
	defer waits.mu.Unlock()
	return r.discardLocked()
}

// discardLocked is like discard, for a caller that holds waits.mu.
func (r *waitRecord) discardLocked() bool {
	i := slices.Index(waits.all, r)
	if i >= 0 {
		waits.all = slices.Delete(waits.all, i, i+1)
	}
	return i >= 0
}

// beforeCreate returns the GUID for a create request. If an earlier request may still be applied, it returns the GUID
// of that request, so that the two count once. Otherwise it returns its argument.
func (r *waitRecord) beforeCreate(fresh string) string {
	waits.mu.Lock()
	defer waits.mu.Unlock()

	if !r.unanswered {
		r.guid = fresh
	}
	r.unanswered = true
	return r.guid
}

// created records that the create request has been applied.
func (r *waitRecord) created() {
	waits.mu.Lock()
	defer waits.mu.Unlock()
	r.unanswered = false
}

// deleteOrphans deletes the znodes that this process has left at the barrier with sessions that have ended. It sends no
// request if there was no such session.
func (r *waitRecord) deleteOrphans(ctx context.Context, c *ops.Conn, path string) error {
	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		orphans := r.orphans()
		if len(orphans) == 0 {
			return true, nil, nil
		}

		names, err := c.FreshChildren(ctx, path)
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return false, nil, err
		}

		// Another goroutine may have taken over an orphan's GUID meanwhile, and created one of the listed znodes.
		current := r.orphans()
		var nodes []string
		for _, name := range names {
			isOrphan := func(o orphan) bool { return strings.HasPrefix(name, o.guid) && slices.Contains(current, o) }
			if slices.ContainsFunc(orphans, isOrphan) {
				nodes = append(nodes, ops.Join(path, name))
			}
		}

		if err := deleteOrOutwait(ctx, c, nodes...); err != nil {
			return false, nil, err
		}

		for _, o := range orphans {
			wasListed := slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, o.guid) })
			r.takeOver(o.record, wasListed)
		}
		return true, nil, nil
	})
}

// deleteOrOutwait deletes orphans. Without the permission for that, it waits until their sessions have expired.
func deleteOrOutwait(ctx context.Context, c *ops.Conn, nodes ...string) error {
	err := c.DeleteSurely(ctx, nodes...)
	if !errors.Is(err, ops.ErrNoAuth) {
		return cmp.Or(err, c.Err()) // DeleteSurely also succeeds if the session of c has ended
	}

	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		for _, node := range nodes {
			if _, _, change, err := c.GetW(ctx, node); !errors.Is(err, ops.ErrNoNode) {
				return false, change, err
			}
		}
		return true, nil, nil
	})
}

// orphan is the record of a wait whose session has ended, with a copy of its GUID.
type orphan struct {
	record *waitRecord
	guid   string
}

// orphans returns the other waits at the same barrier that may have left a znode.
func (r *waitRecord) orphans() (found []orphan) {
	waits.mu.Lock()
	defer waits.mu.Unlock()

	isOwnServer := func(server string) bool { return slices.Contains(r.servers, server) }
	for _, other := range waits.all {
		isSameBarrier := other.path == r.path && slices.ContainsFunc(other.servers, isOwnServer)
		if isSameBarrier && other != r && other.guid != "" && await.IsClosed(other.lost) {
			found = append(found, orphan{other, other.guid})
		}
	}
	return found
}

// takeOver discards the record of an earlier wait that has no znode now. If a slow server may yet apply its create
// request, r takes over its GUID.
func (r *waitRecord) takeOver(earlier *waitRecord, hadZnode bool) {
	waits.mu.Lock()
	defer waits.mu.Unlock()

	mayAppear := earlier.discardLocked() && earlier.unanswered && !hadZnode
	if mayAppear && earlier.role == r.role && !r.unanswered {
		r.guid, r.unanswered = earlier.guid, true
		earlier.takenOver = true
	}
}
