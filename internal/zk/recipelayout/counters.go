package recipelayout

import (
	"path"
	"slices"
	"strings"
)

// IsCounterUnused reports whether znode is a part of a queue or pool whose sequence counter nothing depends on.
// Such a counter grows with every item, but may start again at 0. Applications use the same znode names, so the
// recipe is recognized by the siblings for which exists returns true.
//
// The counter of a queue's items matters even if the queue is empty. Commands receive an item's path as a unique
// ID, and the records in [QueueLines] refer to items by number.
func IsCounterUnused(znode string, exists func(path string) bool) bool {
	isRoot := func(root string, kind Kind) bool {
		children := slices.DeleteFunc(ParentZnodes(kind), func(name string) bool { return !exists(path.Join(root, name)) })
		return slices.Contains(Recognize(children), kind)
	}
	parent, name := path.Dir(znode), path.Base(znode)
	if path.Base(parent) == PoolAssigned { // the tasks of one worker
		return isRoot(path.Dir(parent), Pool)
	}
	if path.Base(parent) == QueueIDs && IsCounterUnused(parent, exists) { // the IDs of one day
		return true
	}
	if slices.Contains(ParentZnodes(Pool), name) && isRoot(parent, Pool) {
		return true
	}
	return name != QueueEntries && slices.Contains(ParentZnodes(Queue), name) &&
		(strings.HasSuffix(parent, QueueSiblingSuffix) || isRoot(parent, Queue))
}
