package status

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// readQueue reads a queue in the layout of zooctl, Curator or kazoo. It lists the items once, and reads the
// Stat of only a few of them. knownDirs names the bookkeeping znodes below path, or is nil if path must be listed.
func (r *reader) readQueue(path string, knownDirs []string) *Recipe {
	dirs, listed := knownDirs, true
	if knownDirs == nil {
		dirs, listed = r.listChildren(path)
	}
	items := filterNames(dirs, recipelayout.IsItem)
	hasEntriesDir := len(items) == 0 && slices.ContainsFunc(dirs, isQueueDir)

	dir, metaPath, metaListed := path, path, true
	wanted := []string{recipelayout.QueueTaken, recipelayout.QueueDelayed, recipelayout.QueueWorkers}
	if hasEntriesDir {
		dir = ops.Join(path, recipelayout.QueueEntries)
		wanted = slices.Insert(wanted, 0, recipelayout.QueueEntries)
	} else {
		metaPath = path + recipelayout.QueueSiblingSuffix
		dirs, metaListed = r.listChildren(metaPath)
	}

	exists := func(name string) bool { return slices.Contains(dirs, name) }
	listings := r.listEach(metaPath, filterNames(wanted, exists))
	if hasEntriesDir {
		entries := listings[recipelayout.QueueEntries]
		items = filterNames(entries.names, recipelayout.IsItem)
		listed = !entries.unreadable
	}
	taken, delays := listings[recipelayout.QueueTaken], listings[recipelayout.QueueDelayed]
	ok := listed && metaListed && !taken.unreadable && !delays.unreadable

	b := classifyItems(items, taken.names, delays.names, time.Now())
	recipe := &Recipe{Backlog: knownIf(len(b.ready)+b.due, ok), Running: knownIf(len(b.claimed), ok), Delayed: knownIf(b.delayed, ok)}
	recipe.State = workState(len(b.claimed), len(items))
	recipe.itemsDir = dir

	recipe.Oldest = unknown[time.Time]()
	recipe.Since = unknown[time.Time]()
	if ok {
		pushed, read := r.oldestPushTime(dir, b.ready)
		recipe.Oldest = knownTimeIf(earlier(pushed, b.firstDue), read)
		claims, read := r.readZnodes(childPaths(ops.Join(metaPath, recipelayout.QueueTaken), b.claimed), wantStat)
		recipe.Since = knownTimeIf(oldestCreationTime(claims), read)
	}

	switch {
	case !metaListed:
		recipe.Dead = unknown[int]()
		recipe.Workers = unknown[int]()
	case slices.ContainsFunc(dirs, isZooctlQueueDir): // Curator and kazoo consumers create no znodes to count
		recipe.Dead = KnownMetric(0)
		if exists(recipelayout.QueueDead) {
			recipe.Dead = r.countChildren(ops.Join(metaPath, recipelayout.QueueDead))
		}

		workers := listings[recipelayout.QueueWorkers]
		recipe.Workers = knownIf(len(workers.names), !workers.unreadable)
		recipe.Failing = r.failingWorkers(ops.Join(metaPath, recipelayout.QueueWorkers), workers.names, func(z znode) (string, bool) {
			worker := recipelayout.ParseQueueWorker(z.Data)
			return worker.Name, worker.Failing
		})
	}
	return recipe
}

// failingWorkers returns those of the named workers below dir that are marked as failing. parse decodes a worker's
// znode.
func (r *reader) failingWorkers(dir string, names []string, parse func(znode) (who string, failing bool)) Metric[[]Client] {
	workers, ok := r.readZnodes(childPaths(dir, slices.Sorted(slices.Values(names))), wantValue)

	var failing []Client
	for _, z := range workers {
		if who, is := parse(z); is {
			failing = append(failing, newClient(who, z.Stat))
		}
	}

	if ok && failing == nil {
		return Metric[[]Client]{}
	}
	return knownIf(failing, ok)
}

func isQueueDir(name string) bool {
	return slices.Contains(recipelayout.ParentZnodes(recipelayout.Queue), name)
}

// isZooctlQueueDir reports whether name is a queue bookkeeping znode that only zooctl creates.
func isZooctlQueueDir(name string) bool {
	return isQueueDir(name) && name != recipelayout.QueueEntries && name != recipelayout.QueueTaken
}

func workState(running, all int) State {
	switch {
	case running > 0:
		return Running
	case all > 0:
		return Waiting
	}
	return Idle
}

// itemsByState groups a queue's items by state.
type itemsByState struct {
	ready    []string // items that are neither claimed by a consumer nor delayed
	claimed  []string
	delayed  int
	due      int // number of items whose delay has elapsed
	firstDue time.Time
}

// classifyItems groups items by state, given the names of the claim znodes and delay znodes.
func classifyItems(items, taken, delays []string, now time.Time) (b itemsByState) {
	queue := recipelayout.ParseQueueState(taken, delays)
	for _, name := range items {
		switch state, due := queue.Item(name, recipelayout.CuratorDueTime(name), now); {
		case state == recipelayout.ItemTaken:
			b.claimed = append(b.claimed, name)
		case state == recipelayout.ItemDelayed:
			b.delayed++
		case due.IsZero():
			b.ready = append(b.ready, name)
		default:
			b.due++
			b.firstDue = earlier(b.firstDue, due)
		}
	}
	return b
}

// oldestPushTime returns when the oldest item was pushed. Consumers may be deleting the first items. If the first one
// is gone, it therefore reads the 2nd, 4th, 8th and so on, and uses the first that still exists.
func (r *reader) oldestPushTime(dir string, names []string) (time.Time, bool) {
	type item struct{ number, name string }
	items := make([]item, len(names))
	for i, name := range names {
		items[i] = item{recipelayout.ItemNumber(name), name}
	}
	// Sort the items in push order, ignoring their priority.
	slices.SortFunc(items, func(a, b item) int { return cmp.Compare(a.number, b.number) })

	var paths []string
	for n := 1; n <= len(items); n *= 2 {
		paths = append(paths, ops.Join(dir, items[n-1].name))
	}

	first := min(1, len(paths))
	for _, step := range [][]string{paths[:first], paths[first:]} {
		for i, f := range r.fetch(step, wantStat) {
			switch {
			case f.Err == nil:
				return creationTime(f.Stat), true
			case !errors.Is(f.Err, ops.ErrNoNode):
				r.recordUnreadable(step[i], f.Err)
				return time.Time{}, false
			}
		}
	}
	return time.Time{}, true
}

// oldestCreationTime returns when the first of the znodes was created.
func oldestCreationTime(all []znode) (first time.Time) {
	for _, z := range all {
		first = earlier(first, creationTime(z.Stat))
	}
	return first
}
