package status

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Report is the state of the recipes at and below a path.
type Report struct {
	Time   time.Time    // on the local clock
	Jobs   []Recipe     // sorted by path
	Unread ops.Failures // unreadable znodes, sorted by path; they may hide recipes
}

// parallelRecipes is the number of recipes that are read at a time.
const parallelRecipes = 1000

// Collect reads the recipes at and below root. If limit is positive, a recipe is marked stuck or overdue when
// a client, an item or its last success is older than limit.
func Collect(ctx context.Context, conn *ops.Conn, root string, limit time.Duration) (*Report, error) {
	// Without a sync, a server that has lost its quorum could report former holders.
	if err := conn.Sync(ctx, root); err != nil {
		return nil, err
	}

	f := finder{conn: conn, candidates: make(map[candidate]bool), queueDirs: make(map[string][]string)}
	if err := f.checkSiblings(ctx, root); err != nil {
		return nil, err
	}
	missing := f.walk(ctx, root)
	if missing != nil && !errors.Is(missing, ops.ErrNoNode) {
		return nil, missing
	}

	report := &Report{Unread: f.unreadable}
	for some := range slices.Chunk(slices.Collect(maps.Keys(f.candidates)), parallelRecipes) {
		if err := report.addRecipes(ctx, conn, some, f.queueDirs); err != nil {
			return nil, err
		}
	}

	// The root itself may be missing if it is an idle lock whose --once records are in sibling znodes.
	if missing != nil && len(report.Jobs) == 0 && len(report.Unread) == 0 {
		return nil, missing
	}

	report.Time = time.Now()
	report.sortAndDeduplicate()
	for i := range report.Jobs {
		report.Jobs[i].markIfStuck(report.Time, limit)
	}
	return report, nil
}

// addRecipes reads the candidates concurrently, and adds those that are confirmed as recipes to the report.
// queueDirs is [finder.queueDirs].
func (r *Report) addRecipes(ctx context.Context, conn *ops.Conn, candidates []candidate, queueDirs map[string][]string) error {
	var results sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	reads := newCombiner(ctx, conn, len(candidates))

	for _, p := range candidates {
		group.Go(func() error {
			defer reads.leave()
			reader := reader{reads: reads}
			recipe := reader.readRecipe(p, queueDirs[p.path])

			results.Lock()
			defer results.Unlock()
			r.Unread = append(r.Unread, reader.unreadable...)
			if recipe != nil {
				r.Jobs = append(r.Jobs, *recipe)
			}
			return reader.err
		})
	}
	return group.Wait()
}

// readRecipe reads the state of a candidate. It returns nil if the znodes turn out not to be a recipe, or if
// the last client has left. queueDirs is passed to readQueue.
func (r *reader) readRecipe(p candidate, queueDirs []string) *Recipe {
	var recipe *Recipe
	switch p.kind {
	case recipelayout.Lock, recipelayout.Election:
		recipe = r.readLock(p.path, p.kind)
	case recipelayout.Semaphore:
		recipe = r.readSemaphore(p.path)
	case recipelayout.Once:
		recipe = r.readOnce(p.path)
	case recipelayout.Queue:
		recipe = r.readQueue(p.path, queueDirs)
	case recipelayout.Pool:
		recipe = r.readPool(p.path)
	case recipelayout.Shards:
		recipe = r.readShards(p.path)
	case recipelayout.Barrier:
		recipe = r.readBarrier(p.path)
	case recipelayout.Latch:
		recipe = r.readLatch(p.path)
	case recipelayout.Group:
		recipe = r.readGroup(p.path)
	}
	if recipe == nil {
		return nil
	}

	recipe.Path = p.path
	recipe.Kind = cmp.Or(recipe.Kind, p.kind)
	if len(r.unreadable) > 0 && recipe.State != Blocked {
		recipe.State = Unknown
	}
	return recipe
}

func (r *Recipe) key() candidate { return candidate{r.Path, r.Kind} }

func byPathAndKind(a, b Recipe) int {
	return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Kind, b.Kind))
}

// sortAndDeduplicate sorts the report and removes duplicates.
func (r *Report) sortAndDeduplicate() {
	waiters := make(map[candidate]bool) // a semaphore's wait queue is also detected as a lock
	for _, j := range r.Jobs {
		if j.Kind == recipelayout.Semaphore {
			waiters[candidate{ops.Join(j.Path, recipelayout.PermitWaiters), recipelayout.Lock}] = true
		}
	}
	r.Jobs = slices.DeleteFunc(r.Jobs, func(j Recipe) bool { return waiters[j.key()] })
	slices.SortFunc(r.Jobs, byPathAndKind)
	r.Jobs = slices.CompactFunc(r.Jobs, func(a, b Recipe) bool { return a.key() == b.key() })
	slices.SortFunc(r.Unread, func(a, b *ops.Error) int { return cmp.Compare(a.Path, b.Path) })
	r.Unread = slices.CompactFunc(r.Unread, func(a, b *ops.Error) bool { return a.Path == b.Path })
}
