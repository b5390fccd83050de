package watch

import (
	"maps"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// A short-lived znode is one that was created and deleted before it could be read. It has no zxid by which to order
// its events, so they are placed within the lifetime of its parent.

// collectShortLived records the short-lived znodes among reads. It must run before the cache is changed.
func (r *reconciler) collectShortLived(reads []readResult) {
	for _, s := range reads {
		if !s.isMissing() || r.nodes[s.path] != nil {
			continue
		}

		r.skipped = append(r.skipped, s.path)
		if r.notices[s.path].Created == 0 {
			continue
		}

		parent := ops.Parent(s.path)
		if s.path == "/" { // in a chroot, "/" can be created and deleted like any other znode
			parent = ""
		}
		r.shortLived[parent] = append(r.shortLived[parent], s.path)
	}
}

// shortLivedParents returns the parents of the short-lived znodes that have not been reported, ancestors first.
func (r *reconciler) shortLivedParents() []string { return slices.Sorted(maps.Keys(r.shortLived)) }

// emitShortLived reports the short-lived znodes below parent, unless they have been reported.
func (r *reconciler) emitShortLived(parent string) {
	paths := r.shortLived[parent]
	delete(r.shortLived, parent)

	for _, path := range paths {
		r.emit(Event{Kind: Created, Path: path, Coalesced: true})
		r.emitShortLived(path)
		r.emit(Event{Kind: Deleted, Path: path, Coalesced: true, Zxid: max(r.notices[path].Zxid, 0)})
	}
}

// isShortLived reports whether e is the creation of a short-lived znode, whose value is unknown.
func (e Event) isShortLived() bool { return e.Kind == Created && e.Stat == (ops.Stat{}) }
