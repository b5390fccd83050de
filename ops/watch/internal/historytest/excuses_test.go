package historytest

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// These predicates are the only exceptions from the rules. Each describes a known limit and its reason. Do not add or
// widen one to make a history pass, unless the documentation states that limit.

// mayHaveMissedUnreadableZnodes postpones a comparison. Changes to an unreadable znode send no event, and neither does
// the repair of its ACL, so a follower learns of them only by polling.
func (r *run) mayHaveMissedUnreadableZnodes() bool { return r.needsPoll }

// matchMayBeWithheld excuses a wait that succeeds wrongly. The servers withhold the events of an unreadable znode, so
// the wait cannot know a match that is unreadable or has an unreadable ancestor. Nor can it count an unreadable child.
func (f *waitFollower) matchMayBeWithheld(t tree) bool {
	countsChildren := strings.HasPrefix(f.condition, "children")
	for _, target := range f.targets {
		for _, match := range t.matching(target) {
			for znode, n := range t {
				isCounted := countsChildren && ops.Parent(znode) == match
				if n.hidden && (zpath.Within(match, znode) || isCounted) {
					return true
				}
			}
		}
	}
	return false
}

// memberMayBeWithheld excuses a list of members that has never existed. The servers withhold the events of an
// unreadable member, so the list can have a member that has left, or lack one that has joined.
func memberMayBeWithheld(t tree) bool {
	return slices.ContainsFunc(t.matching(root+"/*"), func(member string) bool { return t[member].hidden })
}

// shortLivedZnodeMayBeOutOfOrder excuses the order of a znode that was gone before it could be read. It may be reported
// outside its parent's lifetime if its events arrive after a batch has begun, or if the servers withhold the parent's.
// Postponing such znodes would flood a slow link.
func (r *run) shortLivedZnodeMayBeOutOfOrder(e watch.Event) bool {
	return wasNeverRead(e) && (r.eventsMayArriveDuringReads() || r.everHidden[ops.Parent(e.Path)])
}

// mergeMayDropEarlierDeletions excuses a deletion that precedes a child's. [watch.Merge] keeps only the child's last
// deletion, which may belong to a later parent.
func (r *run) mergeMayDropEarlierDeletions(child string) bool {
	return r.history.debounce == "settle" && r.deletions[child] > 1
}

// mayVanishBelowUnreadableZnode excuses a live znode that is reported as deleted, and later as created. The watcher
// cannot list an unreadable ancestor that was recreated.
func (r *run) mayVanishBelowUnreadableZnode(e watch.Event) bool {
	for hidden := range r.everHidden {
		if zpath.Within(e.Path, hidden) && r.deletions[hidden] > 0 {
			return true
		}
	}
	return false
}

// mayVanishBelowRecreatedParent excuses the same with one-time watches. If a write has used up a znode's watch, and
// the events of its recreation arrive during a read, the watcher finds the new subtree before it notices the recreation.
func (r *run) mayVanishBelowRecreatedParent(e watch.Event) bool {
	if !r.bench.hasOneTimeWatches || !r.eventsMayArriveDuringReads() {
		return false
	}

	for deleted := range r.deletions {
		if zpath.IsDescendant(e.Path, deleted) && r.everWritten[deleted] {
			return true
		}
	}
	return false
}

// fullReadMayKeepOldChildCount excuses the number of children in an event of a pattern. If a child is deleted during
// a full read, the watcher never knows the child, and has no change to report.
func (r *run) fullReadMayKeepOldChildCount(e watch.Event) bool { return e.Synthetic && r.hasRaced }

// mayMissEndOfRestore lets a mirror use all of its documented 20 seconds although the restore is complete. It cannot
// count the znodes once it has lost its session. It must still keep its files meanwhile, and equal the tree afterwards.
func (r *run) mayMissEndOfRestore() bool { return r.wasCutAfterLoss }
