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
// Stat of only a few of them.
func (r *reader) readQueue(path string) *Recipe {
	children, listed := r.listChildren(path)
	dir := path
	metaPath := path
	dirs := children
	items := filterNames(children, recipelayout.IsItem)
	if len(items) == 0 && slices.ContainsFunc(children, isQueueDir) {
		dir = ops.Join(path, recipelayout.QueueEntries)
		items, listed = r.listChildren(dir)
		items = filterNames(items, recipelayout.IsItem)
	}

	metaListed := true
	if dir == path {
		metaPath = path + recipelayout.QueueSiblingSuffix
		dirs, metaListed = r.listChildren(metaPath)
	}

	taken, takenListed := r.listChildrenIfPresent(metaPath, dirs, recipelayout.QueueTaken)
	delays, delaysListed := r.listChildrenIfPresent(metaPath, dirs, recipelayout.QueueDelayed)
	ok := listed && metaListed && takenListed && delaysListed

	b := classifyItems(items, taken, delays, time.Now())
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
		recipe.Dead = r.countChildren(ops.Join(metaPath, recipelayout.QueueDead))
		recipe.Workers = r.countChildren(ops.Join(metaPath, recipelayout.QueueWorkers))
		recipe.Failing = r.failingWorkers(ops.Join(metaPath, recipelayout.QueueWorkers), recipe.Workers, func(z znode) (string, bool) {
			worker := recipelayout.ParseQueueWorker(z.Data)
			return worker.Name, worker.Failing
		})
	}
	return recipe
}

// failingWorkers returns the workers below dir that are marked as failing. parse decodes a worker's
// znode.
func (r *reader) failingWorkers(dir string, count Metric[int], parse func(znode) (who string, failing bool)) Metric[[]Client] {
	if n, _ := count.Get(); n == 0 {
		return Metric[[]Client]{}
	}

	workers, ok := r.readChildren(dir, wantValue)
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

// listChildrenIfPresent lists parent/name if name is among parent's children.
func (r *reader) listChildrenIfPresent(parent string, children []string, name string) ([]string, bool) {
	if !slices.Contains(children, name) {
		return nil, true
	}
	return r.listChildren(ops.Join(parent, name))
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
	claimed := make(map[string]bool, len(taken))
	for _, name := range taken {
		claimed[name] = true
	}

	ends := make(map[string]time.Time, len(delays))
	for _, name := range delays {
		item, due := recipelayout.ParseDelay(name)
		ends[item] = due
		delete(claimed, item) // a delayed item is not running; it is claimed only to hide it from kazoo's consumers
	}

	for _, name := range items {
		due := ends[name]
		if due.IsZero() {
			due = recipelayout.CuratorDueTime(name)
		}
		switch {
		case claimed[name]:
			b.claimed = append(b.claimed, name)
		case due.IsZero():
			b.ready = append(b.ready, name)
		case due.After(now):
			b.delayed++
		default:
			b.due++
			b.firstDue = earlier(b.firstDue, due)
		}
	}
	return b
}

// oldestPushTime returns when the oldest item was pushed. Consumers may be deleting the first items, so it reads
// the 1st, 2nd, 4th, 8th and so on, and uses the first that still exists.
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

	for i, f := range r.fetch(paths, wantStat) {
		switch {
		case f.Err == nil:
			return creationTime(f.Stat), true
		case !errors.Is(f.Err, ops.ErrNoNode):
			r.recordUnreadable(paths[i], f.Err)
			return time.Time{}, false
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
