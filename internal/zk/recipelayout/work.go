package recipelayout

import (
	"cmp"
	"strconv"
	"strings"
	"time"
)

// Names of the fixed children of a queue's znode. The documentation of package queue describes their contents.
const (
	QueueEntries = "entries" // the items
	QueueTaken   = "taken"   // consumers' claims on items
	QueueDelayed = "delayed" // due times of delayed items
	QueueDead    = "dead"    // dead letters
	QueueIDs     = "ids"     // the IDs given to 'queue push --id'
	QueueIdle    = "idle"    // waiting consumers
	QueueLines   = "lines"   // records which items came from 'queue push --lines'
	QueuePushing = "pushing" // pushes in progress, checked after a lost reply
	QueueWorkers = "workers" // running workers
)

// QueueSiblingSuffix is used for queues that store their items directly below their path. Such a queue keeps
// its other znodes in a sibling with this suffix.
const QueueSiblingSuffix = "-zooctl"

// Name prefixes of queue items.
const (
	KazooItemPrefix   = "entry-"
	CuratorItemPrefix = "queue-"
	PlainItemPrefix   = "qn-"
)

// IsItem reports whether name is a queue item.
func IsItem(name string) bool { return ItemNumber(name) != "" }

// ItemNumber returns the sequence number in the name of an item, or "" for other names.
func ItemNumber(name string) string {
	// The rest of a kazoo name is PRIORITY-SEQ, with a further suffix for delayed items.
	if rest, ok := strings.CutPrefix(name, KazooItemPrefix); ok {
		priority, rest, _ := strings.Cut(rest, "-")
		number, _, _ := strings.Cut(rest, "-")
		if isNumber(priority) && len(number) == SequenceDigits && isNumber(number) {
			return number
		}
		return ""
	}

	cut := max(len(name)-SequenceDigits, 0)
	stem, number := name[:cut], name[cut:]
	if (stem == PlainItemPrefix || strings.HasPrefix(stem, CuratorItemPrefix)) && isNumber(number) {
		return number
	}
	return ""
}

func isNumber(s string) bool { return s != "" && strings.TrimLeft(s, digits) == "" }

// ParseDelay parses the name of a child of QueueDelayed into the item name and its due time, which is zero if
// it cannot be parsed.
func ParseDelay(name string) (item string, due time.Time) {
	number, item, ok := strings.Cut(name, "-")
	if ms, err := strconv.ParseInt(number, 10, 64); ok && err == nil {
		due = time.UnixMilli(ms)
	}
	return item, due
}

// CuratorDueTime returns the due time in an item name from Curator's DistributedDelayQueue, or zero.
// DistributedIdQueue puts an ID in the same position, so only times from 2004 to 2109 are accepted.
func CuratorDueTime(name string) time.Time {
	rest, ok := strings.CutPrefix(name, CuratorItemPrefix+"|")
	if !ok {
		return time.Time{}
	}
	number, _, _ := strings.Cut(rest, "|")
	ms, err := strconv.ParseInt(number, 16, 64)
	if err != nil || ms < 1<<40 || ms >= 1<<42 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

// QueueWorker is the value of a worker's znode below QueueWorkers.
type QueueWorker struct {
	Name     string
	Suspect  bool // several items in a row have failed on the worker
	Stopping bool // the worker takes no more items
	Failing  bool // the worker is backing off, because its failed items have succeeded elsewhere, or its health check fails
}

// The lines that can follow a queue worker's name.
const suspectSuffix, stoppingSuffix, failingSuffix = "\nsuspect", "\nstopping", "\nfailing"

// Format returns the znode's value. A failing worker gets no other suffix, because readers ignore the other states
// of a failing worker.
func (w QueueWorker) Format() []byte {
	value := []byte(w.Name)
	if w.Failing {
		return append(value, failingSuffix...)
	}
	if w.Suspect {
		value = append(value, suspectSuffix...)
	}
	if w.Stopping {
		value = append(value, stoppingSuffix...)
	}
	return value
}

// ParseQueueWorker parses the output of [QueueWorker.Format].
func ParseQueueWorker(data []byte) (w QueueWorker) {
	w.Name, w.Failing = strings.CutSuffix(string(data), failingSuffix)
	w.Name, w.Stopping = strings.CutSuffix(w.Name, stoppingSuffix)
	w.Name, w.Suspect = strings.CutSuffix(w.Name, suspectSuffix)
	return w
}

// Names of the fixed children of a worker pool's znode. docs/reference/znode-layouts.md describes their contents.
const (
	PoolTasks    = "tasks"
	PoolWaiting  = "waiting"
	PoolAssigned = "given"
	PoolWorkers  = "workers"
	PoolLeader   = "leader"
	PoolDone     = "done"
	PoolDead     = "dead"
)

// TaskStarted reports whether an assigned task has started, given the version of its znode below
// PoolAssigned.
func TaskStarted(version int32) bool { return version > 0 }

// WorkerName returns the name of a pool's worker without the suffix that makes it unique.
func WorkerName(znode string) string {
	name, _, _ := strings.CutLast(znode, ".")
	return cmp.Or(name, znode)
}

// The children of a znode used by 'pool shard'.
const (
	ShardMembers   = "members"
	ShardKeyPrefix = "key-" // name prefix of the per-key locks
)

// IsShardKey reports whether name is a per-key lock.
func IsShardKey(name string) bool { return strings.HasPrefix(name, ShardKeyPrefix) }
