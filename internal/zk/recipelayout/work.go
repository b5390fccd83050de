package recipelayout

import (
	"strconv"
	"strings"
	"time"
)

// The folders of a queue.
const (
	QueueEntries = "entries"
	QueueTaken   = "taken"
	QueueDelayed = "delayed"
	QueueDead    = "dead"
	QueueIDs     = "ids"
	QueueIdle    = "idle"
	QueueLines   = "lines"
	QueuePushing = "pushing"
	QueueWorkers = "workers"
)

// QueueSideSuffix names the sibling that has the folders of a queue with its items directly below its path.
const QueueSideSuffix = "-zooctl"

// The prefixes of the names of items.
const (
	KazooItem   = "entry-"
	CuratorItem = "queue-"
	PlainItem   = "qn-"
)

// IsItem reports whether name is that of an item in a queue.
func IsItem(name string) bool { return ItemNumber(name) != "" }

// ItemNumber returns the sequence number in the name of an item, or "" for other names.
func ItemNumber(name string) string {
	if rest, ok := strings.CutPrefix(name, KazooItem); ok { // PRIORITY-SEQ, and more if it was pushed with a delay
		priority, rest, _ := strings.Cut(rest, "-")
		number, _, _ := strings.Cut(rest, "-")
		if isNumber(priority) && len(number) == SequenceDigits && isNumber(number) {
			return number
		}
		return ""
	}
	cut := max(len(name)-SequenceDigits, 0)
	stem, number := name[:cut], name[cut:]
	if (stem == PlainItem || strings.HasPrefix(stem, CuratorItem)) && isNumber(number) {
		return number
	}
	return ""
}

func isNumber(s string) bool { return s != "" && strings.TrimLeft(s, digits) == "" }

// ParseDelay parses the name of a child of QueueDelayed: the item, and the end of its delay or zero.
func ParseDelay(name string) (item string, due time.Time) {
	number, item, ok := strings.Cut(name, "-")
	if ms, err := strconv.ParseInt(number, 10, 64); ok && err == nil {
		due = time.UnixMilli(ms)
	}
	return item, due
}

// CuratorDue returns the end of the delay in the name of an item of Curator's DistributedDelayQueue, or zero.
// DistributedIdQueue has an id in the same place, so only a time from 2004 to 2109 counts.
func CuratorDue(name string) time.Time {
	rest, ok := strings.CutPrefix(name, CuratorItem+"|")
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

// failingMark follows the name of a queue's worker in its znode while it backs off.
const failingMark = "\nfailing"

// QueueWorker returns the data of a child of QueueWorkers.
func QueueWorker(who string, failing bool) []byte {
	if failing {
		who += failingMark
	}
	return []byte(who)
}

// ParseQueueWorker parses the data of a child of QueueWorkers.
func ParseQueueWorker(data []byte) (who string, failing bool) {
	return strings.CutSuffix(string(data), failingMark)
}

// The folders of a pool.
const (
	PoolTasks   = "tasks"
	PoolWaiting = "waiting"
	PoolGiven   = "given"
	PoolWorkers = "workers"
	PoolLeader  = "leader"
	PoolDone    = "done"
	PoolDead    = "dead"
)

// TaskStarted reports whether a task below PoolGiven runs, by the version of its znode.
func TaskStarted(version int32) bool { return version > 0 }

// WorkerName returns the name of a pool's worker without the suffix that makes it unique.
func WorkerName(znode string) string {
	if i := strings.LastIndexByte(znode, '.'); i > 0 {
		return znode[:i]
	}
	return znode
}

// The children of the path of 'pool shard'.
const (
	ShardMembers = "members"
	ShardKey     = "key-" // the prefix of the lock of a key
)

// IsShardKey reports whether name is that of the lock of a key.
func IsShardKey(name string) bool { return strings.HasPrefix(name, ShardKey) }
