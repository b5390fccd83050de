package recipelayout

import (
	"path"
	"slices"
	"strings"
)

// IsCounterUnused reports whether znode is a lock, or a part of a queue or pool, whose sequence counter nothing
// depends on. Such a counter grows with every run or item, but may start again at 0. Applications use the same
// znode names, so the recipe is recognized by the siblings for which exists returns true.
func IsCounterUnused(znode string, exists func(path string) bool) bool {
	return hasRunRecord(znode, exists) || isWorkBookkeeping(znode, exists)
}

// HasNoCounters reports whether znode is a part of a queue or pool that only seems to have counters. Its version rises
// because the recipe writes null data to it. Its persistent children are named after items or tasks, so a name may end
// in a sequence number that does not come from the counter of znode.
func HasNoCounters(znode string, exists func(path string) bool) bool {
	return path.Base(znode) != QueueDead && isWorkBookkeeping(znode, exists)
}

// hasRunRecord reports whether znode has a record of the jobs that ran under it as a lock. Without one, an idle lock
// cannot be told from an ID generator.
func hasRunRecord(znode string, exists func(path string) bool) bool {
	if znode == "/" { // the root has no siblings
		return false
	}
	return exists(znode+DoneSuffix) || exists(znode+TriedSuffix) || exists(znode+HistorySuffix)
}

// isWorkBookkeeping reports whether znode is a part of a queue or pool, other than the parent of a queue's items.
//
// The counter of a queue's items matters even if the queue is empty. Commands receive an item's path as a unique
// ID, and the records in [QueueLines] refer to items by number.
func isWorkBookkeeping(znode string, exists func(path string) bool) bool {
	isRoot := func(root string, kind Kind) bool {
		children := slices.DeleteFunc(ParentZnodes(kind), func(name string) bool { return !exists(path.Join(root, name)) })
		return slices.Contains(Recognize(children), kind)
	}

	parent, name := path.Dir(znode), path.Base(znode)
	if path.Base(parent) == PoolAssigned { // the tasks of one worker
		return isRoot(path.Dir(parent), Pool)
	}
	if path.Base(parent) == QueueIDs && isWorkBookkeeping(parent, exists) { // the IDs of one day
		return true
	}

	if slices.Contains(ParentZnodes(Pool), name) && isRoot(parent, Pool) {
		return true
	}
	return name != QueueEntries && slices.Contains(ParentZnodes(Queue), name) &&
		(strings.HasSuffix(parent, QueueSiblingSuffix) || isRoot(parent, Queue))
}
