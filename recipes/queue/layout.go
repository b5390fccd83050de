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

// Layout is the way in which the entries of a queue are named and encoded. It decides which other
// clients can use the queue.
type Layout string

// The layouts.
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
		return newError(ErrOptions, "there is no layout %q; there are %s", string(l), strings.Join(Layouts(), ", "))
	}
	return nil
}

// nested reports whether the entries are in a znode "entries" and not directly under the path.
func (l Layout) nested() bool { return l == Kazoo }

// framed reports whether entries have Curator's encoding.
func (l Layout) framed() bool { return l == Curator || l == CuratorDelay }

// prefix returns the start of all names of entries.
func (l Layout) prefix() string {
	switch l {
	case Kazoo, KazooQueue:
		return recipelayout.KazooItem
	case Plain:
		return recipelayout.PlainItem
	}
	return recipelayout.CuratorItem
}

// The priorities of kazoo's queues. Lower numbers come first.
const (
	DefaultPriority = 100
	maxPriority     = 999
)

// name returns the name of a new entry without its sequence number.
func (l Layout) name(o PushOptions, now time.Time) (string, error) {
	switch {
	case o.Delay > 0 && l != Kazoo && l != CuratorDelay:
		return "", newError(ErrOptions, "items of the layout %s cannot be delayed", l)
	case o.Prioritized && (l == Plain || l == CuratorDelay):
		return "", newError(ErrOptions, "items of the layout %s have no priority", l)
	case o.Prioritized && l == Curator && o.ID != "":
		return "", newError(ErrOptions, "an item of the layout %s has a priority or an id, not both", l)
	}
	switch l {
	case Kazoo, KazooQueue:
		p := DefaultPriority
		if o.Prioritized {
			p = o.Priority
		}
		if p < 0 || p > maxPriority {
			return "", newError(ErrOptions, "a priority of the layout %s is a number from 0, which comes first, to %d", l, maxPriority)
		}
		return fmt.Sprintf(recipelayout.KazooItem+"%03d-", p), nil
	case CuratorDelay:
		return fmt.Sprintf(recipelayout.CuratorItem+"|%08X|", now.Add(o.Delay).UnixMilli()), nil
	case Curator:
		return curatorName(o)
	}
	return l.prefix(), nil
}

// curatorName returns a name with the priority, encoded so that negative ones sort first, or with the
// id.
func curatorName(o PushOptions) (string, error) {
	switch {
	case o.Prioritized && (o.Priority < math.MinInt32 || o.Priority > math.MaxInt32):
		return "", newError(ErrOptions, "a priority of the layout %s must fit in 32 bits", Curator)
	case o.Prioritized && o.Priority < 0:
		return fmt.Sprintf(recipelayout.CuratorItem+"0%08X", uint32(o.Priority)), nil
	case o.Prioritized:
		return fmt.Sprintf(recipelayout.CuratorItem+"1%08X", o.Priority), nil
	case o.ID != "":
		return recipelayout.CuratorItem + "|" + strings.NewReplacer("/", "_", "|", "_").Replace(o.ID) + "|", nil
	}
	return recipelayout.CuratorItem, nil
}

// sibling returns the name for a new entry like the one called name, without its sequence number.
func (l Layout) sibling(name string) string {
	if l == Kazoo || l == KazooQueue {
		return name[:min(len(name), len("entry-100-"))]
	}
	return name[:max(len(name)-recipelayout.SequenceDigits, len(l.prefix()))]
}

// entry holds the information parsed from an item's znode name.
type entry struct {
	name  string
	order string    // the sort key
	due   time.Time // the end of its delay; zero if it has none
	hash  uint32    // hash of the name, which selects the bucket; see Consumer
}

// parse parses the name of an entry, and reports whether it is one.
func (l Layout) parse(name string) (entry, bool) {
	rest, ok := strings.CutPrefix(name, l.prefix())
	if !ok {
		return entry{}, false
	}
	e := entry{name: name, order: name}
	if !l.framed() || !strings.HasPrefix(rest, "|") {
		return e, true
	}
	middle, last, ok := strings.Cut(rest[1:], "|")
	if !ok {
		return e, true
	}
	e.order = l.prefix() + last
	if ms, err := strconv.ParseInt(middle, 16, 64); err == nil && l == CuratorDelay {
		e.due, e.order = time.UnixMilli(ms), fmt.Sprintf("%016x%s", ms, last)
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
