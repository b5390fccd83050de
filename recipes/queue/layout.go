package queue

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// Layout selects how the item znodes of a queue, called entries, are named and encoded. It determines which
// other client libraries can use the queue.
type Layout string

// The supported layouts, with the clients that use them.
const (
	Kazoo        Layout = "kazoo"         // kazoo's LockingQueue, which respects claims
	KazooQueue   Layout = "kazoo-queue"   // kazoo's Queue
	Curator      Layout = "curator"       // Curator's DistributedQueue, DistributedPriorityQueue and DistributedIdQueue
	CuratorDelay Layout = "curator-delay" // Curator's DistributedDelayQueue
	Plain        Layout = "qn"            // ZooKeeper's own recipe, and Curator's SimpleDistributedQueue
)

// Layouts returns the names of all layouts.
func Layouts() []string {
	return []string{string(Kazoo), string(KazooQueue), string(Curator), string(CuratorDelay), string(Plain)}
}

func (l Layout) validate() error {
	if !slices.Contains(Layouts(), string(l)) {
		return newError(ErrOptions, "unknown layout %q: expected one of %s", string(l), strings.Join(Layouts(), ", "))
	}
	return nil
}

// hasEntriesDir reports whether the items are stored under PATH/entries instead of directly under the queue's
// path.
func (l Layout) hasEntriesDir() bool { return l == Kazoo }

// usesCuratorEncoding reports whether entries have Curator's encoding.
func (l Layout) usesCuratorEncoding() bool { return l == Curator || l == CuratorDelay }

// prefix returns the prefix that all entry names in this layout share.
func (l Layout) prefix() string {
	switch l {
	case Kazoo, KazooQueue:
		return recipelayout.KazooItemPrefix
	case Plain:
		return recipelayout.PlainItemPrefix
	}
	return recipelayout.CuratorItemPrefix
}

// The priorities of kazoo's queues. Lower numbers come first.
const (
	DefaultPriority = 100
	maxPriority     = 999
)

// newEntryPrefix returns the name of a new entry without its sequence number.
func (l Layout) newEntryPrefix(o PushOptions, now time.Time) (string, error) {
	// Passing DefaultPriority does not ask for a priority, which some layouts lack and others put in the name.
	if o.Priority != 0 && o.Priority != DefaultPriority {
		o.Prioritized = true
	}

	switch {
	case o.Delay > 0 && l != Kazoo && l != CuratorDelay:
		return "", newError(ErrOptions, "the %s queue layout does not support delayed items", l)
	case o.Prioritized && (l == Plain || l == CuratorDelay):
		return "", newError(ErrOptions, "the %s queue layout does not support priorities", l)
	case o.Prioritized && l == Curator && o.ID != "":
		return "", newError(ErrOptions, "an item in the %s layout can have a priority or an id, but not both", l)
	}

	switch l {
	case Kazoo, KazooQueue:
		p := DefaultPriority
		if o.Prioritized {
			p = o.Priority
		}
		if p < 0 || p > maxPriority {
			return "", newError(ErrOptions, "for the %q queue layout, the priority must be between 0 (most urgent) and %d", l, maxPriority)
		}
		return fmt.Sprintf(recipelayout.KazooItemPrefix+"%03d-", p), nil
	case CuratorDelay:
		return fmt.Sprintf(recipelayout.CuratorItemPrefix+"|%08X|", now.Add(o.Delay).UnixMilli()), nil
	case Curator:
		return curatorName(o)
	}
	return l.prefix(), nil
}

// curatorName returns the name of a new entry in the Curator layout, without its sequence number. The name
// includes the priority or the ID, if there is one. Priorities are encoded so that negative ones sort first.
func curatorName(o PushOptions) (string, error) {
	switch {
	case o.Prioritized && (o.Priority < math.MinInt32 || o.Priority > math.MaxInt32):
		return "", newError(ErrOptions, "a priority in the %s layout must fit in 32 bits", Curator)
	case o.Prioritized && o.Priority < 0:
		return fmt.Sprintf(recipelayout.CuratorItemPrefix+"0%08X", uint32(o.Priority)), nil
	case o.Prioritized:
		return fmt.Sprintf(recipelayout.CuratorItemPrefix+"1%08X", o.Priority), nil
	case o.ID != "":
		return recipelayout.CuratorItemPrefix + "|" + strings.NewReplacer("/", "_", "|", "_").Replace(o.ID) + "|", nil
	}
	return recipelayout.CuratorItemPrefix, nil
}

// requeuePrefix strips the sequence number from an existing entry's name. A new sequential znode with the
// resulting prefix has the same priority as that entry.
func (l Layout) requeuePrefix(name string) string {
	if l == Kazoo || l == KazooQueue {
		return name[:min(len(name), len("entry-100-"))]
	}
	return name[:max(len(name)-recipelayout.SequenceDigits, len(l.prefix()))]
}

// entry holds the information parsed from an item's znode name.
type entry struct {
	name    string
	sortKey string    // the sort key
	due     time.Time // when the item becomes available, in the CuratorDelay layout; otherwise zero
	hash    uint32    // hash of the name, which selects the bucket; see picker
}

// parseEntry parses a znode name. It returns false if the name is not that of an entry in this layout.
func (l Layout) parseEntry(name string) (entry, bool) {
	rest, ok := strings.CutPrefix(name, l.prefix())
	if !ok {
		return entry{}, false
	}

	e := entry{name: name, sortKey: name}
	if !l.usesCuratorEncoding() || !strings.HasPrefix(rest, "|") {
		return e, true
	}

	middle, last, ok := strings.Cut(rest[1:], "|")
	if !ok {
		return e, true
	}
	e.sortKey = l.prefix() + last
	if ms, err := strconv.ParseInt(middle, 16, 64); err == nil && l == CuratorDelay {
		e.due, e.sortKey = time.UnixMilli(ms), fmt.Sprintf("%016x%s", ms, last)
	}
	return e, true
}

// priority returns the priority of an entry, if it has one.
func (l Layout) priority(name string) (p int, ok bool) {
	rest := strings.TrimPrefix(name, l.prefix())
	switch {
	case (l == Kazoo || l == KazooQueue) && len(rest) > 3:
		p, err := strconv.Atoi(rest[:3])
		return p, err == nil
	case l == Curator && len(rest) == 9+recipelayout.SequenceDigits:
		p, err := strconv.ParseUint(rest[1:9], 16, 32)
		return int(int32(p)), err == nil
	}
	return 0, false
}
