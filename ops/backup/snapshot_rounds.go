package backup

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/unstable"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/catchup"
)

// cut is the result of one atomic read, with the events that came before it.
type cut = catchup.Cut[ops.Visit]

// findConsistentState repeats rounds until the snapshot is the subtree at s.zxid, as far as the events tell.
func (s *snapshot) findConsistentState(ctx context.Context, searchTime time.Duration) error {
	var deadline time.Time
	for round := 1; ; round++ {
		if done, err := s.round(ctx, round > 1); done || err != nil {
			return err
		}

		// The second round reads all that has changed during the scan, so it may be long.
		if round <= 2 {
			deadline = time.Now().Add(searchTime)
		} else if time.Now().After(deadline) {
			return s.busyError()
		}
	}
}

// round reads the owed znodes, and others that are likely to change. It reports whether that has completed the last
// candidate or a new one.
func (s *snapshot) round(ctx context.Context, hasCandidate bool) (done bool, err error) {
	r := s.plan.next(s.owed, s.events.Capacity())
	clear(s.undatedACLs)

	unchanged, err := s.rereadInBulk(ctx, r.overflow)
	if err != nil {
		return false, err
	}

	cuts, err := s.read(ctx, r.paths, r.aclPaths)
	if err != nil {
		return false, err
	}

	stands := s.owedWereUnchanged(cuts, r.overflow) && unchanged && hasCandidate
	if stands {
		return true, s.complete(cuts)
	}

	clear(s.undatedACLs)
	for _, c := range cuts {
		if err := s.advance(c); err != nil {
			return false, err
		}
	}
	return len(s.owed) == 0, nil
}

// rereadInBulk stores the owed znodes that do not fit into a round, and reports whether they were as at s.zxid.
func (s *snapshot) rereadInBulk(ctx context.Context, paths []string) (unchanged bool, err error) {
	if len(paths) == 0 {
		return true, nil
	}

	unchanged = true
	next := 0
	for v, err := range s.tree.Conn.ScanAll(ctx, paths, ops.ScanOptions{RootsOnly: true, Data: true, ACL: !s.tree.NoACL}) {
		if errors.Is(err, ops.ErrNoNode) {
			v = absent(paths[next])
		} else if err != nil {
			return false, err
		}
		next++

		if !s.isUnchangedSinceZxid(&v) {
			unchanged = false
		}
		if err := s.store(v); err != nil {
			return false, err
		}
		delete(s.owed, v.Path)
	}
	return unchanged, nil
}

// read performs the reads of a round. It gives each value its ACL, if that is known.
func (s *snapshot) read(ctx context.Context, paths, aclPaths []string) ([]cut, error) {
	cuts, acls, err := s.events.Read(ctx, paths, aclPaths)
	if err != nil {
		return nil, err
	}

	fresh := byPath(acls)
	for _, c := range cuts {
		if !isInOrder(c) {
			return nil, &unstable.Error{Cause: unstable.OutOfOrder}
		}
		for _, v := range c.Values {
			adoptACL(v, fresh[v.Path], s.changed[v.Path])
		}
	}
	return cuts, nil
}

// isInOrder reports whether nothing in c is newer than its zxid. The whole method relies on that.
func isInOrder(c cut) bool {
	return !slices.ContainsFunc(c.Changes, func(change catchup.Change) bool { return change.Zxid > c.Zxid }) &&
		!slices.ContainsFunc(c.Values, func(v *ops.Visit) bool { return lastZxid(v.Stat) > c.Zxid })
}

// owedWereUnchanged reports whether the owed znodes in cuts were still as at s.zxid. overflow lists those that were
// read in bulk.
func (s *snapshot) owedWereUnchanged(cuts []cut, overflow []string) bool {
	// A bulk read takes the ACL separately, so the ACL could be that of a recreated znode.
	readInBulk := make(map[string]bool, len(overflow))
	for _, path := range overflow {
		readInBulk[path] = true
	}

	unchanged := true
	for _, c := range cuts {
		for _, change := range c.Changes {
			if readInBulk[change.Path] {
				unchanged = false
				s.noteSpoiler(change.Path)
			}
		}
		for _, v := range c.Values {
			if s.owed[v.Path] && !s.isUnchangedSinceZxid(v) {
				unchanged = false
			}
		}
	}
	return unchanged
}

// isUnchangedSinceZxid reports whether an owed znode, which was read after s.zxid, had not changed since then.
func (s *snapshot) isUnchangedSinceZxid(v *ops.Visit) bool {
	unchanged := v.Err == nil && lastZxid(v.Stat) <= s.zxid && !s.lacksACL(v) && s.hadSameACLAtZxid(v)
	if !unchanged {
		s.noteSpoiler(v.Path)
	}
	return unchanged
}

// hadSameACLAtZxid reports whether the ACL of an owed znode is not newer than s.zxid. No zxid dates an ACL, so it must
// be the znode's first, or have the same version as in an earlier read.
func (s *snapshot) hadSameACLAtZxid(v *ops.Visit) bool {
	if s.tree.NoACL || v.Stat.Aversion == 0 {
		return true
	}
	if earlier := s.changed[v.Path]; earlier != nil {
		return earlier.Err == nil && hasSameACL(earlier.Stat, v.Stat)
	}
	if v.Stat.Czxid > s.scannedZxid {
		return false
	}

	// The spool has no index, so the comparison has to wait.
	s.undatedACLs[v.Path] = true
	return true
}

// complete adds the owed znodes to a candidate that stands.
func (s *snapshot) complete(cuts []cut) error {
	for _, c := range cuts {
		s.noteLaterChanges(c.Changes)
		for _, v := range c.Values {
			if !s.owed[v.Path] {
				continue
			}

			s.settled[v.Path] = true
			if err := s.store(*v); err != nil {
				return err
			}
		}
	}
	return nil
}

// advance makes c the candidate.
func (s *snapshot) advance(c cut) error {
	if c.Zxid != s.zxid {
		clear(s.settled)
	}
	s.zxid = c.Zxid

	// Deletions come last, because the event of a child also names a parent that may be gone.
	for _, change := range c.Changes {
		s.oweParent(change)
	}
	for _, change := range c.Changes {
		if err := s.applyChange(change); err != nil {
			return err
		}
	}

	for _, v := range c.Values {
		isWrongGuess := errors.Is(v.Err, ops.ErrNoNode) && s.changed[v.Path] == nil && !s.owed[v.Path] && !s.plan.pinned[v.Path]
		if isWrongGuess || !s.hasContent(v.Path) {
			continue
		}
		if err := s.store(*v); err != nil {
			return err
		}

		if s.lacksACL(v) {
			s.owed[v.Path] = true
		} else {
			delete(s.owed, v.Path)
			s.settled[v.Path] = true
		}
	}
	return nil
}

// oweParent marks the parent of a znode that was created or deleted. A recursive watch sends no event for it.
func (s *snapshot) oweParent(change catchup.Change) {
	steps := change.Created + change.Deleted
	if steps == 0 || change.Path == s.tree.Path {
		return
	}

	if parent := ops.Parent(change.Path); s.hasContent(parent) {
		s.owed[parent] = true
		s.plan.noteEvents(parent, steps, 0)
	}
}

// applyChange marks the znode of a change as owed or absent.
func (s *snapshot) applyChange(change catchup.Change) error {
	path := change.Path
	if !s.hasRecord(path) {
		return nil
	}
	if s.hasContent(path) {
		s.plan.noteEvents(path, change.Created+change.Changed+change.Deleted, change.Created)
	}

	switch {
	case change.Gone:
		delete(s.owed, path)
		return s.store(absent(path))
	case s.hasContent(path):
		s.owed[path] = true
	case change.Created > 0 && s.denied[path]:
		return &unstable.Error{Cause: unstable.NoEvent, Path: path} // the new znode may be readable
	case change.Created > 0:
		return s.store(ops.Visit{Path: path}) // of an omitted znode, only the existence matters
	}
	return nil
}

// noteLaterChanges records events that came after s.zxid.
func (s *snapshot) noteLaterChanges(changes []catchup.Change) {
	for _, change := range changes {
		if change.Deleted > 0 {
			s.deletedLater[change.Path] = true
		}
		if steps := change.Created + change.Deleted; steps > 0 && change.Path != s.tree.Path {
			s.laterChildEvents[ops.Parent(change.Path)] += int32(steps)
		}
	}
}

// lacksACL reports whether the export needs an ACL for v that it does not have.
func (s *snapshot) lacksACL(v *ops.Visit) bool { return v.Err == nil && v.ACL == nil && !s.tree.NoACL }

// adoptACL gives v the ACL of any other read that had the same version of it. The other reads may be nil.
func adoptACL(v *ops.Visit, others ...*ops.Visit) {
	for _, other := range others {
		if v.Err == nil && v.ACL == nil && other != nil && other.Err == nil && hasSameACL(v.Stat, other.Stat) {
			v.ACL = other.ACL
		}
	}
}

func hasSameACL(a, b ops.Stat) bool { return a.Czxid == b.Czxid && a.Aversion == b.Aversion }

// lastZxid returns the zxid of the last change of a znode's value or children.
func lastZxid(s ops.Stat) int64 { return max(s.Czxid, s.Mzxid, s.Pzxid) }

func byPath(visits []*ops.Visit) map[string]*ops.Visit {
	m := make(map[string]*ops.Visit, len(visits))
	for _, v := range visits {
		m[v.Path] = v
	}
	return m
}
