package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Queue is a queue as one session sees it. It may be used by several goroutines.
type Queue struct {
	c       *ops.Recipe
	path    string
	layout  Layout
	entries string // the parent of the items
	taken   string // the parent of the claims
	side    string // the start of the paths that only zooctl uses
	who     string // the client's name in its claims and registrations

	mu    sync.Mutex // one push at a time; it guards last and local
	last  string     // the name of this session's last push
	local bool       // the session is a local one, which cannot have ephemeral znodes

	lines *lineCache
}

// Place is the path and the layout of a queue.
type Place struct {
	Path   string
	Layout Layout // "" is Kazoo
	Locks  string // the parent of the claims, which Curator calls lockPath; "" is the default
}

// Open returns a queue. It sends no request.
func Open(c *ops.Conn, at Place) (*Queue, error) {
	l := cmp.Or(at.Layout, Kazoo)
	if err := l.validate(); err != nil {
		return nil, err
	}
	if err := ops.CheckPath(at.Path); err != nil {
		return nil, &ops.Error{Op: "queue", Path: at.Path, Err: err}
	}
	q := &Queue{lines: &lineCache{}, who: recipes.Who(), path: at.Path, layout: l, entries: at.Path, side: at.Path + recipelayout.QueueSideSuffix + "/"}
	if l.nested() {
		q.entries, q.side = ops.Join(at.Path, recipelayout.QueueEntries), strings.TrimSuffix(at.Path, "/")+"/"
	}
	q.taken = q.sidePath(recipelayout.QueueTaken)
	switch {
	case at.Locks == "":
	case l.nested():
		return nil, refuse(ErrOptions, "the layout %s has its claims in %s", l, q.taken)
	case ops.CheckPath(at.Locks) != nil:
		return nil, &ops.Error{Op: "queue", Path: at.Path, Err: fmt.Errorf("claims in %s: %w", at.Locks, ops.CheckPath(at.Locks))}
	default:
		q.taken = at.Locks
	}
	q.c = c.Recipe(q.path).Beside(q.path+recipelayout.QueueSideSuffix, q.taken)
	return q, nil
}

// sidePath returns a path among those that only zooctl uses.
func (q *Queue) sidePath(names ...string) string { return q.side + strings.Join(names, "/") }

func (q *Queue) entryPath(name string) string { return ops.Join(q.entries, name) }
func (q *Queue) claimPath(name string) string { return ops.Join(q.taken, name) }

// retryRead repeats a read while there is no server, until ctx ends or the session must have expired.
func (q *Queue) retryRead(ctx context.Context, f func() error) error {
	began := time.Now()
	return ops.Retry(ctx, func(err error) bool { return q.mayPass(err, began) }, f)
}

// mayPass reports whether a request failed because there is no server, and the session can still
// exist.
func (q *Queue) mayPass(err error, began time.Time) bool {
	return ops.Transient(err) && time.Since(began) < q.c.SessionTimeout()
}

// write applies a transaction exactly once. If its answer is lost, write calls applied, after the
// server has applied all earlier writes, and repeats the transaction only if applied returns
// false. It creates missing parents, and waits for a server if there is none.
func (q *Queue) write(ctx context.Context, all []wire.MultiOp, applied func() (bool, error)) error {
	_, err := q.writeWithResults(ctx, all, applied)
	return err
}

// writeWithResults is write that also returns the results, or nil if the answer was lost.
func (q *Queue) writeWithResults(ctx context.Context, all []wire.MultiOp, applied func() (bool, error)) (results []wire.MultiResult, err error) {
	err = q.writeBy(ctx, all, applied, func() (err error) {
		results, err = q.c.Multi(ctx, all)
		return err
	})
	return results, err
}

// writeBy is write with a function that sends the transaction.
func (q *Queue) writeBy(ctx context.Context, all []wire.MultiOp, applied func() (bool, error), send func() error) error {
	for began := time.Now(); ; {
		err := send()
		if err == nil {
			return nil
		}
		if folder, ok := q.missingParent(all, err); ok {
			if err := q.makeFolder(ctx, folder); err != nil {
				return err
			}
			continue
		}
		if isOutcomeUnknown(err) && ctx.Err() == nil {
			var done bool
			bad := q.retryRead(ctx, func() (err error) {
				if err = q.c.Sync(ctx, q.path); err == nil {
					done, err = applied()
				}
				return err
			})
			if bad != nil {
				return q.wrapError(err) // the outcome stays unknown
			}
			if done {
				return nil
			}
			continue
		}
		if !q.mayPass(err, began) || !await.Pause(ctx, ops.RetryPause) {
			return q.wrapError(err)
		}
	}
}

// named returns the queue for a client with another name.
func (q *Queue) named(who string) *Queue {
	return &Queue{c: q.c, path: q.path, layout: q.layout, entries: q.entries, taken: q.taken, side: q.side, who: who, lines: q.lines}
}

// wrapError adds the path of the queue to an error of a whole transaction.
func (q *Queue) wrapError(err error) error {
	if bad, ok := errors.AsType[*ops.Error](err); ok && bad.Path == "" {
		return &ops.Error{Op: "queue", Path: q.path, Err: bad.Err}
	}
	return err
}

func isOutcomeUnknown(err error) bool { return errors.Is(err, ops.ErrOutcomeUnknown) }

// missingParent returns the parent whose absence made a transaction fail, if the queue may create it.
func (q *Queue) missingParent(all []wire.MultiOp, err error) (folder string, ok bool) {
	bad, ok := errors.AsType[*ops.Error](err)
	if !ok || !errors.Is(err, ops.ErrNoNode) {
		return "", false
	}
	for _, op := range all {
		if op.Op == wire.OpDelete && op.Path == bad.Path {
			return "", false // the znode itself is missing, although the transaction would create it again
		}
		if op.Create.Path != bad.Path || bad.Path == "" {
			continue
		}
		folder := ops.Parent(bad.Path)
		return folder, folder == q.entries || folder == q.taken || (strings.HasPrefix(folder, q.side) && ops.Parent(folder) != q.entries)
	}
	return "", false
}

func (q *Queue) makeFolder(ctx context.Context, folder string) error {
	if strings.HasPrefix(folder, q.sidePath(recipelayout.QueueIDs, "")) {
		q.removeOldIDs(ctx, time.Now())
	}
	if folder == q.entries { // the sequence numbers start again
		q.removeOldLineMarks(ctx)
	}
	err := ops.Retry(ctx, isOutcomeUnknown, func() error { // a connection may not last for the transaction and this
		_, err := q.c.Create(ctx, folder, nil, ops.CreateOptions{Parents: true})
		return err
	})
	if errors.Is(err, ops.ErrNodeExists) || isOutcomeUnknown(err) || ops.Transient(err) {
		return nil // if it is still missing, the next attempt creates it
	}
	return err
}

// list returns the names of the children of folder, and none if it does not exist.
func (q *Queue) list(ctx context.Context, folder string) (names []string, err error) {
	err = q.retryRead(ctx, func() (err error) {
		names, _, err = q.c.Children(ctx, folder)
		return err
	})
	if errors.Is(err, ops.ErrNoNode) {
		return nil, nil
	}
	return names, err
}

// awaitCreation returns when the queue exists. It does not create it, because the path may be a
// typing error.
func (q *Queue) awaitCreation(ctx context.Context) error {
	return reread.Until(ctx, false, func(ctx context.Context, _ ops.Event) (bool, <-chan ops.Event, error) {
		_, there, change, err := q.c.ExistsW(ctx, q.path)
		return there, change, err
	})
}
