package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/catchup"
)

const (
	// maxCatchUpTime limits the search for a consistent state, not counting the first round of reads.
	maxCatchUpTime = 5 * time.Second

	// A later round skips the size estimates of a bulk read if it has at most maxQuickPaths znodes, and no znode
	// so far was larger than maxQuickBytes.
	maxQuickPaths = 8 * catchup.MaxPaths
	maxQuickBytes = 256 << 10
)

var errNoSnapshot = errors.New("no consistent state was found")

// snapshot is a subtree as it was at one zxid, Z, although clients kept writing to it. It consists of a scan, which
// is spooled to a file, and of newer reads of the znodes that a recursive watch has named.
//
// The watch is set before the scan, and a server sends a transaction's events before any reply that reflects it. Let
// Z be the zxid of the last reply. Every znode that has no pending event, and no child with a pending create or
// delete event, is then stored as it was at Z. A round of [snapshot.catchUp] reads the other znodes again. These
// reads come after Z, so each must show that nothing happened in between:
//   - A Stat must have no zxid above Z.
//   - A missing znode has no Stat. It must have a delete event, which the Pzxid of its parent dates.
//   - No create or delete event may have arrived for the znode since the round began.
//
// Otherwise the next round tries a later Z. No read needs to be atomic, and writes to other znodes do no harm.
//
// Two kinds of change send no event: setACL, which leaves no zxid in the Stat either, and any write to a znode that
// the session may not read. To hide a write to a stored znode, a client must first change the znode's ACL. So the
// ACL version must be the same before Z ([snapshot.reconcile]) and in a second scan after Z ([snapshot.verify]).
// That scan also finds the znodes that were created or deleted without an event.
//
// One gap remains: the second scan cannot check a znode that is deleted before the scan reaches it. A change of that
// znode's ACL, or a write while it was unreadable, can be missed.
type snapshot struct {
	tree   *Subtree
	omit   subtreeMatcher
	tail   *ops.Tail
	events catchup.Tail[ops.Notice, ops.Visit] // the internal operations of tail
	zxid   int64                               // Z

	spool        io.ReadWriteSeeker
	changed      map[string]*ops.Visit // overrides the spool; Err is ErrNoNode for a deleted znode
	changedBytes int                   // estimated memory of changed
	largestBytes int                   // estimated size of the largest znode so far
}

// takeSnapshot reads a subtree that may be changing. It leaves a recursive watch on the connection.
func takeSnapshot(ctx context.Context, tree *Subtree, spool io.ReadWriteSeeker, p Progress) (*snapshot, error) {
	omit, err := parseSubtrees(tree.Omit)
	if err != nil {
		return nil, err
	}

	tail, err := tree.Conn.Tail(ctx, []string{tree.Path}, true)
	if err != nil {
		return nil, err
	}
	defer tail.Close()
	if !tail.Stays() {
		return nil, ops.ErrUnsupported
	}

	s := &snapshot{
		tree:    tree,
		omit:    omit,
		tail:    tail,
		events:  catchup.Of[ops.Notice, ops.Visit](tail),
		spool:   spool,
		changed: make(map[string]*ops.Visit),
	}
	if err := writeSpool(spool, withProgress(s.filter(tree.visits(ctx)), p, "read")); err != nil {
		return nil, err
	}

	if err := s.findConsistentState(ctx); err != nil {
		return nil, err
	}
	if err := s.verify(ctx, p); err != nil {
		return nil, err
	}
	return s, s.reconcile()
}

// skips reports whether the export has no record for path. An omitted subtree has a record for its root.
func (s *snapshot) skips(path string) bool {
	reserved := s.tree.Conn.IsReserved(path) && !s.tree.Conn.IsReserved(s.tree.Path)
	return reserved || (s.omit.covers(path) && !s.omit.isTopmostMatch(path, s.tree.Path))
}

// identityOf returns what a snapshot keeps of an omitted znode, whose other changes do not matter. The Czxid is 0 if
// the znode is unreadable.
func identityOf(v ops.Visit) ops.Visit {
	return ops.Visit{Path: v.Path, Found: ops.Found{Stat: ops.Stat{Czxid: v.Stat.Czxid}}}
}

// filter drops the parts of a scan that the export does not need. It fails if any other znode is unreadable, or as
// soon as the watch is lost.
func (s *snapshot) filter(scan iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		for v, err := range scan {
			if err == nil && s.skips(v.Path) {
				continue
			}
			if err == nil && s.omit.covers(v.Path) {
				v = identityOf(v)
			}

			s.largestBytes = max(s.largestBytes, storedSize(&v))
			if !yield(v, cmp.Or(err, v.Err, s.events.Err())) {
				return
			}
		}
	}
}

// findConsistentState repeats catchUp until the snapshot is consistent.
func (s *snapshot) findConsistentState(ctx context.Context) error {
	// The first round covers all writes during the scan, so its znodes may be of any size.
	consistent, err := s.catchUp(ctx, s.rereadInBulk)

	deadline := time.Now().Add(maxCatchUpTime)
	for !consistent && err == nil {
		if time.Now().After(deadline) {
			return errNoSnapshot
		}
		consistent, err = s.catchUp(ctx, s.rereadQuickly)
	}
	return err
}

// catchUp advances s.zxid and rereads the znodes that have changed. It reports whether all of them were still as they
// had been at s.zxid.
func (s *snapshot) catchUp(ctx context.Context, reread rereadFunc) (consistent bool, err error) {
	var notices []ops.Notice
	notices, s.zxid = s.events.Drain()
	wasDeleted := s.staleZnodes(notices)

	consistent = true
	for v, err := range reread(ctx, slices.Collect(maps.Keys(wasDeleted))) {
		if err != nil {
			return false, err
		}
		if err := s.store(v); err != nil {
			return false, err
		}
		consistent = consistent && s.isUnchangedSinceZxid(v.Path, wasDeleted[v.Path])
	}

	// The absence of an event proves something only if the watch has lasted until now.
	return consistent, s.events.Err()
}

// staleZnodes returns a map with a key for each znode that must be reread. The value tells whether the znode has a
// delete event.
func (s *snapshot) staleZnodes(notices []ops.Notice) map[string]bool {
	wasDeleted := make(map[string]bool)
	for _, n := range notices {
		onlyValue := n.Created+n.Deleted == 0
		if s.skips(n.Path) || (onlyValue && s.omit.covers(n.Path)) {
			continue
		}
		wasDeleted[n.Path] = n.Deleted > 0

		// A recursive watch sends no event for the parent, whose Stat has changed too.
		parent := ops.Parent(n.Path)
		if _, listed := wasDeleted[parent]; !listed && !onlyValue && n.Path != s.tree.Path {
			wasDeleted[parent] = false
		}
	}
	return wasDeleted
}

// isUnchangedSinceZxid reports whether a znode that was just reread is stored as it was at s.zxid.
func (s *snapshot) isUnchangedSinceZxid(path string, wasDeleted bool) bool {
	if later := s.tail.Pending(path); later.Created+later.Deleted > 0 {
		return false
	}

	v := s.changed[path]
	if v.Err != nil {
		return wasDeleted
	}
	return max(v.Stat.Czxid, v.Stat.Mzxid, v.Stat.Pzxid) <= s.zxid
}

// rereadFunc yields the znodes at paths, including the missing ones, without their child lists.
type rereadFunc func(ctx context.Context, paths []string) iter.Seq2[ops.Visit, error]

// rereadQuickly is a rereadFunc that uses few round trips. The sooner a round finishes, the likelier it is that none
// of its znodes changes again.
func (s *snapshot) rereadQuickly(ctx context.Context, paths []string) iter.Seq2[ops.Visit, error] {
	if len(paths) > maxQuickPaths {
		return s.rereadInBulk(ctx, paths)
	}

	return func(yield func(ops.Visit, error) bool) {
		for len(paths) > 0 && s.largestBytes <= maxQuickBytes {
			count := min(len(paths), catchup.MaxPaths)
			visits, err := s.events.ReadAtOnce(ctx, paths[:count], !s.tree.NoACL)
			if err != nil {
				yield(ops.Visit{}, err)
				return
			}
			paths = paths[count:]

			for _, v := range visits {
				if !yield(*v, nil) {
					return
				}
			}
		}

		// Paths remain only if the subtree has large znodes.
		s.rereadInBulk(ctx, paths)(yield)
	}
}

// rereadInBulk is a rereadFunc that takes several round trips to stay within the session's reply budget.
func (s *snapshot) rereadInBulk(ctx context.Context, paths []string) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		next := 0
		for v, err := range s.tree.Conn.ScanAll(ctx, paths, ops.ScanOptions{RootsOnly: true, Data: true, ACL: !s.tree.NoACL}) {
			if errors.Is(err, ops.ErrNoNode) {
				v = ops.Visit{Path: paths[next], Found: ops.Found{Err: ops.ErrNoNode}}
				err = nil
			}
			next++

			if !yield(v, err) {
				return
			}
		}
	}
}

// store keeps a znode that was reread. It fails if the znode is unreadable, if the root is missing, or if the reread
// znodes take too much memory.
func (s *snapshot) store(v ops.Visit) error {
	isMissingDescendant := errors.Is(v.Err, ops.ErrNoNode) && v.Path != s.tree.Path
	if v.Err != nil && !isMissingDescendant {
		return v.Err
	}

	if v.Err == nil && s.omit.covers(v.Path) {
		v = identityOf(v)
	}
	v.Data = bytes.Clone(v.Data) // so that the rest of the reply can be freed

	if old := s.changed[v.Path]; old != nil {
		s.changedBytes -= storedSize(old)
	}
	s.changed[v.Path] = &v
	s.changedBytes += storedSize(&v)
	s.largestBytes = max(s.largestBytes, storedSize(&v))

	if s.changedBytes > maxCachedBytes {
		return errNoSnapshot
	}
	return nil
}

// storedSize estimates the memory used by a znode in snapshot.changed, in bytes.
func storedSize(v *ops.Visit) int {
	const extraBytes = 150 // for the Stat and the map entry
	n := Node{Path: v.Path, Data: v.Data, ACL: v.ACL}
	return n.memorySize() + extraBytes
}

// visits yields the znodes of the snapshot in the order of a scan.
func (s *snapshot) visits(yield func(ops.Visit, error) bool) {
	var newer []*ops.Visit
	for _, v := range s.changed {
		if v.Err == nil {
			newer = append(newer, v)
		}
	}
	slices.SortFunc(newer, func(a, b *ops.Visit) int { return comparePaths(a.Path, b.Path) })

	for v, err := range readSpool(s.spool) {
		if err != nil {
			yield(v, err)
			return
		}
		if s.changed[v.Path] != nil {
			continue
		}

		for ; len(newer) > 0 && comparePaths(newer[0].Path, v.Path) < 0; newer = newer[1:] {
			if !yield(*newer[0], nil) {
				return
			}
		}
		if !yield(v, nil) {
			return
		}
	}

	for _, v := range newer {
		if !yield(*v, nil) {
			return
		}
	}
}
