package pool

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Drainer asks workers to stop taking tasks and to exit once their running tasks have finished. It can resume on a
// new session.
type Drainer struct {
	Path    string
	Workers []string // names as in [Status]; if empty, all workers in the pool

	selectedWorkers []string // znode names of the workers selected by the first call
}

// Drain sends the request, and blocks until the workers have exited. If wait is not 0, it fails with
// [recipes.ErrWaitTimeout] after that time. Later calls wait for the workers selected by the first call and ignore
// newer ones.
func (d *Drainer) Drain(ctx context.Context, c *ops.Conn, wait time.Duration) error {
	p, _, err := openPool(ctx, c, d.Path, mustExist)
	if err == nil && d.selectedWorkers == nil {
		d.selectedWorkers, err = p.workersNamed(ctx, d.Workers)
	}
	if err != nil {
		return err
	}

	for _, name := range d.selectedWorkers {
		if err := p.requestDrain(ctx, name); err != nil {
			return err
		}
	}

	ctx, cancel := await.WithOptionalTimeout(ctx, wait, errtext.New(recipes.ErrWaitTimeout, "the workers did not exit in time"))
	defer cancel()
	for _, name := range d.selectedWorkers {
		err := reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
			// Unlike exists, getData leaves no watch on a missing znode.
			_, _, change, err := c.GetW(ctx, p.subpath(workersDir, name))
			if errors.Is(err, ops.ErrNoNode) {
				return true, nil, nil
			}
			return false, change, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// workersNamed returns the znode names of the workers with the given display names or znode names. If names
// is empty, it returns all workers. A worker that has lost a session can have two znodes until that session expires.
func (p pool) workersNamed(ctx context.Context, names []string) ([]string, error) {
	all, err := p.children(ctx, workersDir)
	if err != nil || len(names) == 0 {
		return all, err
	}

	var chosen []string
	for _, name := range names {
		matches := slices.DeleteFunc(slices.Clone(all), func(w string) bool { return w != name && recipelayout.WorkerName(w) != name })
		if len(matches) == 0 {
			return nil, errtext.New(ops.ErrNoNode, "there is no worker %q", name)
		}
		chosen = append(chosen, matches...)
	}
	return chosen, nil
}

// requestDrain sets the Drain flag in a worker's znode, which the worker watches.
func (p pool) requestDrain(ctx context.Context, name string) error {
	err := p.updateProfile(ctx, name, func(w *workerProfile) { w.Drain = true })
	if errors.Is(err, ops.ErrNoNode) {
		return nil // the worker has already exited
	}
	return err
}

// updateProfile changes a worker's znode. It uses compare-and-set, because a drain and a health report may
// change the znode concurrently.
func (p pool) updateProfile(ctx context.Context, name string, change func(*workerProfile)) error {
	node := p.subpath(workersDir, name)
	for {
		data, stat, err := p.conn.Get(ctx, node)
		if err != nil {
			return err
		}

		profile, err := parseProfile(data)
		if err != nil {
			return err
		}

		change(&profile)
		if _, err := p.conn.Set(ctx, node, marshalJSON(profile), stat.Version); !errors.Is(err, ops.ErrBadVersion) {
			return err
		}
	}
}
