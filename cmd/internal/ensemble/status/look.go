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
	Jobs   []Job        // sorted by path
	Unread ops.Failures // unreadable znodes, sorted by path; they may hide recipes
}

// parallelJobs is the number of recipes that are read at a time.
const parallelJobs = 16

// Collect reads the recipes at and below root. If limit is positive, a recipe is marked stuck or overdue when
// a client, an item or its last success is older than limit.
func Look(ctx context.Context, conn *ops.Conn, root string, limit time.Duration) (*Report, error) {
	if err := conn.Sync(ctx, root); err != nil { // a server that has lost its quorum shows holders that are gone
		return nil, err
	}
	f := finder{conn: conn, places: make(map[candidate]bool)}
	if err := f.lookBeside(ctx, root); err != nil {
		return nil, err
	}
	missing := f.walk(ctx, root)
	if missing != nil && !errors.Is(missing, ops.ErrNoNode) {
		return nil, missing
	}
	report := &Report{Unread: f.unread}
	if err := report.read(ctx, conn, slices.Collect(maps.Keys(f.places))); err != nil {
		return nil, err
	}
	if missing != nil && len(report.Jobs) == 0 && len(report.Unread) == 0 { // an idle lock may exist only as run records in sibling znodes
		return nil, missing
	}
	report.Time = time.Now()
	report.sortAndDeduplicate()
	for i := range report.Jobs {
		report.Jobs[i].markIfStuck(report.Time, limit)
	}
	return report, nil
}

// read reads the candidates and adds the real recipes to the report.
func (r *Report) read(ctx context.Context, conn *ops.Conn, places []candidate) error {
	var results, bulk sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelJobs)
	for _, p := range places {
		group.Go(func() error {
			reader := reader{ctx: ctx, conn: conn, bulk: &bulk}
			job := reader.job(p)
			results.Lock()
			defer results.Unlock()
			r.Unread = append(r.Unread, reader.unread...)
			if job != nil {
				r.Jobs = append(r.Jobs, *job)
			}
			return reader.err
		})
	}
	return group.Wait()
}

// recipe reads a candidate. It returns nil if the names only resemble a recipe, or if the last client has
// left.
func (r *reader) job(p candidate) *Job {
	var job *Job
	switch p.kind {
	case recipelayout.Lock, recipelayout.Election:
		job = r.lock(p.path, p.kind)
	case recipelayout.Semaphore:
		job = r.semaphore(p.path)
	case recipelayout.Once:
		job = r.once(p.path)
	case recipelayout.Queue:
		job = r.queue(p.path)
	case recipelayout.Pool:
		job = r.pool(p.path)
	case recipelayout.Shards:
		job = r.shards(p.path)
	case recipelayout.Barrier:
		job = r.barrier(p.path)
	case recipelayout.Latch:
		job = r.latch(p.path)
	case recipelayout.Group:
		job = r.group(p.path)
	}
	if job == nil {
		return nil
	}
	job.Path = p.path
	job.Kind = cmp.Or(job.Kind, p.kind)
	if len(r.unread) > 0 && job.State != Blocked {
		job.State = Unknown
	}
	return job
}

func (j *Job) place() candidate { return candidate{j.Path, j.Kind} }

func byPlace(a, b Job) int { return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Kind, b.Kind)) }

// sortAndDeduplicate sorts the report and removes duplicates.
func (r *Report) sortAndDeduplicate() {
	waiters := make(map[candidate]bool) // a semaphore's wait queue is also detected as a lock
	for _, j := range r.Jobs {
		if j.Kind == recipelayout.Semaphore {
			waiters[candidate{ops.Join(j.Path, recipelayout.PermitWaiters), recipelayout.Lock}] = true
		}
	}
	r.Jobs = slices.DeleteFunc(r.Jobs, func(j Job) bool { return waiters[j.place()] })
	slices.SortFunc(r.Jobs, byPlace)
	r.Jobs = slices.CompactFunc(r.Jobs, func(a, b Job) bool { return a.place() == b.place() })
	slices.SortFunc(r.Unread, func(a, b *ops.Error) int { return cmp.Compare(a.Path, b.Path) })
	r.Unread = slices.CompactFunc(r.Unread, func(a, b *ops.Error) bool { return a.Path == b.Path })
}
