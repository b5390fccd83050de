// Package recipelayout defines the znode names and value formats used by the recipes of zooctl, Curator and
// kazoo. The recipes use it to write znodes, and the status and doctor commands use it to interpret them. It
// sends no requests. See docs/reference/znode-layouts.md.
package recipelayout

import (
	"slices"
	"strings"
)

// Kind is a kind of recipe.
type Kind string

// The kinds.
const (
	Lock      Kind = "lock"
	Election  Kind = "election"
	Semaphore Kind = "semaphore"
	Barrier   Kind = "barrier"
	Latch     Kind = "latch"
	Queue     Kind = "queue"
	Pool      Kind = "pool"
	Shards    Kind = "shards"
	Group     Kind = "group"
	Once      Kind = "once" // the run records that the --once and --once-per flags store next to a lock
)

// Recognize infers which recipes use a znode from the names of its children. There may be several: a queue's
// path can also serve as a lock. A znode inside a recipe, such as a queue's "entries", can itself look like a
// recipe; see [RecipeRoot] and [ParentZnodes].
//
// Groups, kazoo semaphores and unopened double barriers cannot be recognized by name.
func Recognize(children []string) []Kind {
	var kinds []Kind
	add := func(kind Kind, found bool) {
		if found && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	has := func(name string) bool { return slices.Contains(children, name) }

	count := len(children)
	if has(Placeholder) {
		count--
	}

	for _, name := range children {
		switch name {
		case Permits:
			add(Semaphore, count == 1 || (count == 2 && has(PermitWaiters)))
		case QueueEntries:
			add(Queue, has(QueueTaken) || has(QueuePushing) || has(QueueIdle) || has(QueueWorkers))
		case QueueIdle:
			add(Queue, has(QueueWorkers))
		case PoolAssigned:
			add(Pool, !slices.ContainsFunc(ParentZnodes(Pool), func(parent string) bool { return !has(parent) }))
		case ShardMembers:
			add(Shards, slices.ContainsFunc(children, IsShardKey))
		case BarrierReady:
			add(Barrier, slices.ContainsFunc(children, IsUUID))
		default:
			kind := kindOfEntry(name)
			add(kind, kind != "")
		}
	}

	if slices.Contains(kinds, Election) { // an election candidate may also create lock-style znodes
		return slices.DeleteFunc(kinds, func(k Kind) bool { return k == Lock })
	}
	return kinds
}

// IsEntry reports whether name is a sequential znode that represents a recipe's client or a queue item.
func IsEntry(name string) bool {
	kind := kindOfEntry(name)
	return kind != "" && kind != Latch
}

// kindOfEntry returns the kind of recipe whose client or item znodes are named like name, or "".
func kindOfEntry(name string) Kind {
	if strings.HasPrefix(name, LatchHitPrefix) {
		return Latch
	}
	if len(name) <= SequenceDigits {
		return ""
	}
	if IsItem(name) {
		return Queue
	}

	mark, _, isLockName := SplitLockName(name)
	_, isMeetingName := ParseMeetingSequence(name)
	switch {
	case IsPermit(mark):
		return Semaphore
	case IsCandidate(mark):
		return Election
	case isLockName:
		return Lock
	case isMeetingName:
		return Barrier
	}
	return ""
}

// ParentZnodes returns the names of the fixed children under which a recipe stores its entries.
func ParentZnodes(kind Kind) []string {
	switch kind {
	case Semaphore:
		return []string{Permits, PermitWaiters}
	case Queue:
		return []string{QueueEntries, QueueTaken, QueueDelayed, QueueDead, QueueIDs, QueueIdle, QueueLines, QueuePushing, QueueWorkers}
	case Pool:
		return []string{PoolTasks, PoolWaiting, PoolAssigned, PoolWorkers, PoolLeader, PoolDone, PoolDead}
	case Shards:
		return []string{ShardMembers}
	}
	return nil
}

// RecipeRoot returns the root path of a recipe that was recognized at path. If path is a semaphore's "leases"
// znode or a queue's "entries" znode, the root is its parent.
func RecipeRoot(kind Kind, path string) string {
	slash := strings.LastIndexByte(path, '/')
	name := path[slash+1:]
	if (kind == Semaphore && name == Permits) || (kind == Queue && name == QueueEntries) {
		return path[:max(slash, 1)]
	}
	return path
}

// SequenceDigits is the length of the number that a server appends to the name of a sequential znode.
const SequenceDigits = 10

// The lengths of a UUID with and without hyphens.
const (
	GUIDLength    = 36
	hexUUIDLength = 32
)

// IsHexUUID reports whether id is a UUID without hyphens, as kazoo writes it.
func IsHexUUID(id string) bool {
	return len(id) == hexUUIDLength && strings.Trim(id, "0123456789abcdef") == ""
}

// IsUUID reports whether name is a UUID, with or without hyphens.
func IsUUID(name string) bool {
	return IsHexUUID(name) || (len(name) == GUIDLength && IsHexUUID(strings.ReplaceAll(name, "-", "")))
}
