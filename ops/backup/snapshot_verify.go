package backup

import (
	"context"
	"iter"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/sequence"
)

// verify compares the snapshot with a second scan, to find the changes that have sent no event. Every difference
// must be later than s.zxid.
func (s *snapshot) verify(ctx context.Context, p Progress) error {
	next, stop := iter.Pull2(s.visits)
	defer stop()
	stored, readErr, more := next()

	scan := s.tree.Conn.Scan(ctx, s.tree.Path, ops.ScanOptions{Stat: true})
	for live, err := range withProgress(s.filter(scan), p, "verified") {
		if err != nil {
			return err
		}

		// Pass the stored znodes that no longer exist, including one that live has replaced.
		for more && readErr == nil && comparePaths(stored.Path, live.Path) <= 0 && !isSameZnode(stored, live) {
			if !s.wasDeletedLater(stored.Path) {
				return errNoSnapshot
			}
			stored, readErr, more = next()
		}
		if readErr != nil {
			return readErr
		}

		isNew := !more || !isSameZnode(stored, live)
		if isNew && live.Stat.Czxid <= s.zxid {
			return errNoSnapshot
		}
		if isNew {
			continue
		}

		if s.missedChange(stored.Stat, live.Stat) {
			return errNoSnapshot
		}
		stored, readErr, more = next()
	}

	for ; more && readErr == nil; stored, readErr, more = next() {
		if !s.wasDeletedLater(stored.Path) {
			return errNoSnapshot
		}
	}
	return readErr
}

func isSameZnode(a, b ops.Visit) bool { return a.Path == b.Path && a.Stat.Czxid == b.Stat.Czxid }

// wasDeletedLater reports whether the watch has seen a deletion of path after s.zxid.
func (s *snapshot) wasDeletedLater(path string) bool { return s.tail.Pending(path).Deleted > 0 }

// missedChange reports whether two Stats of a znode differ by a change that may have happened by s.zxid.
func (s *snapshot) missedChange(stored, live ops.Stat) bool {
	missedValue := live.Mzxid != stored.Mzxid && live.Mzxid <= s.zxid
	missedChild := live.Pzxid != stored.Pzxid && live.Pzxid <= s.zxid
	return missedValue || missedChild || live.Aversion != stored.Aversion
}

// reconcile checks the reread znodes against the spool, and completes them.
//
// A reread ACL may be newer than s.zxid, and no Stat would show that. So its version must still be the one in the
// spool, or 0 for a znode that was created since.
//
// A reread znode also lacks its child list, in which [CountersOf] looks for a sequential child.
func (s *snapshot) reconcile() error {
	firstACLVersion := make(map[string]int32)
	for v, err := range readSpool(s.spool) {
		if err != nil {
			return err
		}

		newer := s.changed[v.Path]
		if newer == nil {
			s.addToParent(v.Path)
		} else if v.Stat.Aversion != 0 && isSameZnode(v, *newer) {
			firstACLVersion[v.Path] = v.Stat.Aversion
		}
	}

	for path, v := range s.changed {
		if v.Err != nil {
			continue
		}
		if v.Stat.Aversion != firstACLVersion[path] {
			return errNoSnapshot
		}
		s.addToParent(path)
	}
	return nil
}

// addToParent makes a sequential znode the only listed child of its parent, if the parent was reread.
func (s *snapshot) addToParent(path string) {
	if parent := s.changed[ops.Parent(path)]; parent != nil && sequence.HasSuffix(path) {
		parent.Children = []string{ops.Base(path)}
	}
}
