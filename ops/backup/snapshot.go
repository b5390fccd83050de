package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/unstable"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/catchup"
)

// snapshot is a subtree as it was at one zxid, Z, although clients kept writing to it. It consists of a scan, which
// is spooled to a file, and of newer reads of the znodes that a recursive watch has named.
//
// The watch is set before the scan. After the scan, each round reads some znodes in one multiRead, whose zxid is a
// candidate for Z. A server applies no transaction during a read, and sends events and replies in order. The events
// before the reply are therefore exactly the changes up to Z. An event names its znode, and a creation or deletion
// also names the parent. That puts every znode into one of four groups:
//   - No event has named it since it was last read, so it is stored as it was at Z.
//   - Its last event is a deletion, so it did not exist at Z.
//   - The multiRead has read it at Z.
//   - It is owed. The next round reads it, and its Stat must show that it has not changed since Z.
//
// Z stands if no znode is owed, or if all owed znodes pass that test. Otherwise the next round is the new candidate.
// Which other znodes a round reads affects only the chance of success; see [roundPlanner].
//
// Two kinds of change send no event: setACL, which leaves no zxid in the Stat either, and any write to a znode that
// the session may not read. They cannot affect a znode that was read at Z or has passed the test. For any other
// znode, a second scan after Z must show that it had no such change ([snapshot.verify]):
//   - To hide a write to a stored znode, a client must first change its ACL, which raises the ACL version.
//   - A child that comes or goes unseen raises the Cversion of its parent by more than the events explain. If the
//     parent was reread, it has a different number of children than the snapshot.
//
// Two gaps remain:
//   - The second scan cannot check a znode that is deleted before the scan reaches it. A change of that znode's ACL,
//     or anything done to it while it was unreadable, can be missed.
//   - For a parent that was reread, only the number of children is checked. If an unreadable child is deleted and
//     returns after Z, while an unreadable sibling is created, that number is right. The snapshot then lacks the
//     sibling. If the first child is omitted, the export does not even report an unreadable znode.
//
// ClickHouse Keeper sends the events of unreadable znodes too, so children are not counted there.
//
// Servers without persistent watches need another method; see [snapshot.settleWithoutWatch].
type snapshot struct {
	tree   *Subtree
	omit   subtreeMatcher
	tail   *ops.Tail
	events catchup.Tail[ops.Visit] // the internal operations of tail
	plan   *roundPlanner

	spool            *spool
	scannedZxid      int64           // the spool has nothing newer
	denied           map[string]bool // the znodes that the scan could not read
	reservedChildren int32           // of the root, which the snapshot skips

	changed      map[string]*ops.Visit // overrides the spool; Err is ErrNoNode for a deleted znode
	changedBytes int                   // estimated memory of changed

	zxid        int64           // Z, or 0 before the first round
	owed        map[string]bool // existed at Z, and have changed since they were last read
	settled     map[string]bool // read at Z, or read later and found unchanged
	undatedACLs map[string]bool // settled on condition that the spool has the same ACL version
	spoilers    map[string]int  // how often the children of a znode have spoiled a candidate

	deletedLater     map[string]bool  // have a delete event after Z
	laterChildEvents map[string]int32 // creations and deletions after Z, by parent
	firstMissed      error            // describes the first change that has sent no event
}

const (
	maxSnapshotAttempts = 3

	// maxSearchTime limits the search for a consistent state, not counting the first two rounds.
	maxSearchTime = 20 * time.Second
)

// snapshotTaker holds what the attempts at a snapshot share.
type snapshotTaker struct {
	tree       *Subtree
	spool      *spool
	progress   Progress
	searchTime time.Duration

	conn   *ops.Conn       // has the watch, which lasts as long as the connection
	pinned map[string]bool // have changed without an event in an earlier attempt, so every round reads them
}

// take reads a subtree that may be changing. If it finds no consistent state, the error is an [unstable.Error].
func (t *snapshotTaker) take(ctx context.Context) (*snapshot, error) {
	t.pinned = make(map[string]bool)
	defer func() {
		if t.conn != nil {
			_ = t.conn.Close() // if Close fails, the session expires
		}
	}()

	for attempt := 1; ; attempt++ {
		s, err := t.attempt(ctx)
		switch {
		case err == nil:
			return s, nil
		case errors.Is(err, catchup.ErrOverflow):
			err = &unstable.Error{Cause: unstable.TooManyChanges}
		case errors.Is(err, ops.ErrMissed), errors.Is(err, ops.ErrSessionExpired) && t.tree.Conn.Err() == nil:
			err = &unstable.Error{Cause: unstable.LostConnection}
		case !deservesAnotherAttempt(err):
			return nil, err
		}

		// A canceled context also closes the Tail.
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if attempt == maxSnapshotAttempts {
			return nil, err
		}
	}
}

// deservesAnotherAttempt reports whether err comes from the checks for changes that send no event.
func deservesAnotherAttempt(err error) bool {
	bad, ok := errors.AsType[*unstable.Error](err)
	if !ok || bad.Detail != nil {
		return false
	}
	return bad.Cause != unstable.Busy && bad.Cause != unstable.TooManyChanges
}

// attempt scans the subtree once, and then looks for a consistent state.
func (t *snapshotTaker) attempt(ctx context.Context) (*snapshot, error) {
	omit, err := parseSubtrees(t.tree.Omit)
	if err != nil {
		return nil, err
	}
	if err := t.spool.open(); err != nil {
		return nil, err
	}

	tail, err := t.watch(ctx)
	if err != nil {
		return nil, err
	}
	defer tail.Close()
	watchedZxid := tail.Seen().Zxid

	s := t.newSnapshot(tail, omit)
	if err := s.scan(ctx, t.progress); err != nil {
		return nil, err
	}
	if !tail.Stays() {
		return s, s.settleWithoutWatch(ctx, t.searchTime, t.progress)
	}

	if err := s.findConsistentState(ctx, t.searchTime); err != nil {
		return nil, err
	}

	// Without any transaction in the ensemble, the scan itself is the result.
	if s.zxid == watchedZxid {
		clear(s.changed)
		return s, nil
	}
	return s, s.verify(ctx, t.progress)
}

// watch sets a recursive watch on a separate session, if the servers support that.
func (t *snapshotTaker) watch(ctx context.Context) (*ops.Tail, error) {
	// A later dial may wait out an outage, because the servers have accepted a second session before.
	dialCtx := ctx
	if t.conn == nil {
		var cancel context.CancelFunc
		dialCtx, cancel = context.WithTimeout(ctx, firstDialTimeout(ctx))
		defer cancel()
	}

	if t.conn != nil && t.conn.Err() != nil {
		_ = t.conn.Close() // the session has expired
		t.conn = nil
	}

	if t.conn == nil {
		conn, err := t.tree.Conn.Clone(dialCtx)
		if err != nil && ctx.Err() == nil && t.tree.Conn.Err() == nil {
			return nil, &unstable.Error{Cause: unstable.NoSession, Detail: err}
		}
		if err != nil {
			return nil, err
		}
		t.conn = conn
	}

	tail, err := t.conn.Tail(ctx, []string{t.tree.Path}, true)
	isRefusal := err != nil && ctx.Err() == nil && t.conn.Err() == nil && !errors.Is(err, ops.ErrConnLost)
	if isRefusal {
		return nil, &unstable.Error{Cause: unstable.NoWatches, Detail: err}
	}
	return tail, err
}

// firstDialTimeout limits the first wait for the second session. A server at its connection limit never accepts that
// session, and two scans can export a quiet subtree without it.
func firstDialTimeout(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return ops.DefaultConnectTimeout
	}
	return min(ops.DefaultConnectTimeout, time.Until(deadline)/4)
}

func (t *snapshotTaker) newSnapshot(tail *ops.Tail, omit subtreeMatcher) *snapshot {
	s := &snapshot{
		tree:             &Subtree{Conn: t.conn, Path: t.tree.Path, NoACL: t.tree.NoACL, Omit: t.tree.Omit},
		omit:             omit,
		tail:             tail,
		events:           catchup.Of[ops.Visit](tail),
		spool:            t.spool,
		denied:           make(map[string]bool),
		changed:          make(map[string]*ops.Visit),
		owed:             make(map[string]bool),
		settled:          make(map[string]bool),
		undatedACLs:      make(map[string]bool),
		spoilers:         make(map[string]int),
		deletedLater:     make(map[string]bool),
		laterChildEvents: make(map[string]int32),
	}
	s.plan = newRoundPlanner(s.tree, s.changed, t.pinned, s.hasContent)
	return s
}

// scan reads the subtree into the spool.
func (s *snapshot) scan(ctx context.Context, p Progress) error {
	// The spool lacks the descendants of omitted znodes, so count the matches of the patterns here.
	tracked, err := parseTrackedSubtrees(ctx, s.tree.Omit)
	if err != nil {
		return err
	}

	all := func(yield func(ops.Visit, error) bool) {
		for v, err := range s.tree.visits(ctx) {
			if err == nil {
				tracked.covers(v.Path)
				s.noteScanned(&v)
			}
			if !yield(v, err) {
				return
			}
		}
	}

	err = s.spool.write(withProgress(s.filter(all), p, "read"))
	s.scannedZxid = s.tree.Conn.Seen()
	return err
}

// noteScanned keeps the facts about a scanned znode that are needed before the spool is read.
func (s *snapshot) noteScanned(v *ops.Visit) {
	switch {
	case s.isReserved(v.Path):
		if v.Depth == 1 {
			s.reservedChildren++
		}
	case s.omit.covers(v.Path):
	case v.Err != nil:
		s.denied[v.Path] = true
	default:
		s.plan.noteScanned(v)
	}
}

// filter drops the parts of a scan that the export does not need. It fails as soon as the watch is lost.
func (s *snapshot) filter(scan iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		for v, err := range scan {
			if err == nil && s.tail.Stays() {
				err = s.events.Err()
			}
			if err == nil && !s.hasRecord(v.Path) {
				continue
			}
			if err == nil && s.omit.covers(v.Path) {
				v = ops.Visit{Path: v.Path, Stat: ops.Stat{Czxid: v.Stat.Czxid}}
			}

			if !yield(v, err) {
				return
			}
		}
	}
}

func (s *snapshot) isReserved(path string) bool {
	return s.tree.Conn.IsReserved(path) && !s.tree.Conn.IsReserved(s.tree.Path)
}

// hasRecord reports whether the export has a record for path, if that znode exists. An omitted or unreadable subtree
// has a record only for its root.
func (s *snapshot) hasRecord(path string) bool {
	if !zpath.Within(path, s.tree.Path) { // a name that was guessed from that of the root
		return false
	}
	if s.isReserved(path) || (s.omit.covers(path) && !s.omit.isTopmostMatch(path, s.tree.Path)) {
		return false
	}

	for len(s.denied) > 0 && path != s.tree.Path {
		path = ops.Parent(path)
		if s.denied[path] {
			return false
		}
	}
	return true
}

// hasContent reports whether the export has the value, ACL and counters of path, if that znode exists.
func (s *snapshot) hasContent(path string) bool {
	return s.hasRecord(path) && !s.omit.covers(path) && !s.denied[path]
}

// store keeps a znode that was reread. It fails if the root is missing, if the znode has become unreadable, or if the
// reread znodes take too much memory.
func (s *snapshot) store(v ops.Visit) error {
	isMissing := errors.Is(v.Err, ops.ErrNoNode)
	switch {
	case isMissing && v.Path == s.tree.Path:
		return &ops.Error{Op: "ls", Path: v.Path, Err: v.Err}
	case v.Err != nil && !isMissing:
		return &unstable.Error{Cause: unstable.NoEvent, Path: v.Path}
	}

	v.Data = bytes.Clone(v.Data) // so that the rest of the reply can be freed
	if old := s.changed[v.Path]; old != nil {
		s.changedBytes -= storedSize(old)
	}
	s.changed[v.Path] = &v
	s.changedBytes += storedSize(&v)
	s.plan.noteReread(&v)

	if s.changedBytes > maxCachedBytes {
		return &unstable.Error{Cause: unstable.TooManyChanges}
	}
	return nil
}

// absent returns the entry of snapshot.changed for a znode that does not exist.
func absent(path string) ops.Visit {
	return ops.Visit{Path: path, Err: ops.ErrNoNode}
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
		if !errors.Is(v.Err, ops.ErrNoNode) {
			newer = append(newer, v)
		}
	}
	slices.SortFunc(newer, func(a, b *ops.Visit) int { return comparePaths(a.Path, b.Path) })

	for v, err := range s.spool.read {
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

// busyError names the znode whose children have spoiled the most candidates.
func (s *snapshot) busyError() error {
	worst := s.tree.Path
	for path, n := range s.spoilers {
		if cmp.Or(cmp.Compare(n, s.spoilers[worst]), comparePaths(path, worst)) > 0 {
			worst = path
		}
	}
	return &unstable.Error{Cause: unstable.Busy, Path: worst}
}

// noteSpoiler records that the znode at path has spoiled a candidate.
func (s *snapshot) noteSpoiler(path string) {
	if path != s.tree.Path {
		path = ops.Parent(path)
	}
	s.spoilers[path]++
}
