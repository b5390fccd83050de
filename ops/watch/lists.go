package watch

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// A list is confirmed like the conditions of a wait; see wait_proof.go. If no notice is pending, the cache equals the
// servers' tree, and the list costs no request. Constant changes can keep the cache behind indefinitely. After
// maxDoubtfulBatches batches, the list is therefore read from the servers; see lists_read.go.

// maxListDelay is how long a list is withheld because none can be confirmed.
const maxListDelay = 2 * time.Second

// Lists yields the children of the Watcher's only path, sorted by name, at once and after each change. It stops after an
// error, which is one that [Watcher.Next] would return, or says that the path or a child may not be read. The Watcher
// must be recursive and have values, and must not be used in any other way. The caller must not modify a list.
//
// Each list is a state that the servers have had. The exception is a child that changes before it can be read. If every
// state has such a child for two seconds, a list has that child's later value, or omits the child if it is gone. If
// that list could be half of a handover, and has no other news, it is withheld for a session timeout. An empty list is
// always exact.
//
// Most programs should use Watch in package recipes/group instead.
func (w *Watcher) Lists(ctx context.Context) iter.Seq2[[]Znode, error] {
	return func(yield func([]Znode, error) bool) {
		l := &lister{Watcher: w, parent: w.opts.Paths[0], isDue: true, changed: make(map[string]bool)}
		for {
			list, err := l.next(ctx)
			if !yield(list, err) || err != nil {
				return
			}
		}
	}
}

// lister is one call of [Watcher.Lists].
type lister struct {
	*Watcher

	parent  string
	latest  []Znode
	isDue   bool            // latest may differ from the cache
	changed map[string]bool // the children that have recently been created or written

	doubtful      int // consecutive batches after which a list was due, but the cache was behind
	doubtfulSince time.Time
}

// next waits until a list is due and has been confirmed.
func (l *lister) next(ctx context.Context) ([]Znode, error) {
	for ctx.Err() == nil {
		list, isConfirmed, err := l.confirm(ctx)
		if isConfirmed {
			l.latest = list
			l.doubtful = 0
			clear(l.changed)
			return list, nil
		}

		if err == nil {
			err = l.advance(ctx)
		}
		if err != nil && ctx.Err() == nil && !l.needsReconnect(err) {
			return nil, err
		}
	}
	return nil, ctx.Err()
}

// advance processes one batch, or reconnects.
func (l *lister) advance(ctx context.Context) error {
	events, err := l.step(ctx)
	for _, e := range events {
		if e.Kind == Gap || !l.isChild(e.Path) {
			continue
		}

		l.isDue = true
		if e.Kind == Deleted {
			delete(l.changed, e.Path)
		} else {
			l.changed[e.Path] = true
		}
	}
	return err
}

func (l *lister) isChild(path string) bool {
	return path != l.parent && ops.Parent(path) == l.parent && !l.selection.ignores(path)
}

// confirm returns the list, if one is due and can be confirmed now.
func (l *lister) confirm(ctx context.Context) (list []Znode, isConfirmed bool, err error) {
	for path := range l.Denied() {
		if path == l.parent || l.isChild(path) {
			return nil, false, &ops.Error{Op: "watch", Path: path, Err: ops.ErrNoAuth}
		}
	}

	switch {
	case !l.isDue || l.tail == nil:
		l.doubtful = 0
		return nil, false, nil
	case !l.isBehind():
		l.isDue = false
		return l.cachedList(), true, nil
	case l.doubtful == 0:
		l.doubtfulSince = time.Now()
	}

	l.doubtful++
	if l.doubtful < maxDoubtfulBatches {
		return nil, false, nil
	}
	return l.confirmByReading(ctx)
}

// cachedList returns the cached children.
func (l *lister) cachedList() (list []Znode) {
	parent := l.nodes[l.parent]
	if parent == nil {
		return nil
	}

	for _, path := range l.childPaths(slices.Collect(maps.Keys(parent.cachedChildren))) {
		if z, ok := l.Get(path); ok {
			list = append(list, z)
		}
	}
	return list
}

// childPaths returns the sorted paths of the named children, without those that the caller ignores.
func (l *lister) childPaths(names []string) (paths []string) {
	for _, name := range names {
		if path := ops.Join(l.parent, name); l.isChild(path) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// confirmByReading is like confirm, for a cache that does not catch up. The list is then ahead of the cache, so
// another one stays due.
func (l *lister) confirmByReading(ctx context.Context) (list []Znode, isConfirmed bool, err error) {
	read, err := l.readList(ctx)
	switch {
	case errors.Is(err, ops.ErrNoNode):
		return nil, true, nil
	case err != nil:
		return nil, false, err
	case read.isExact:
		return read.list, true, nil
	}

	// The previous list is closer to the truth than half of a handover. It may be as stale as the entry of a member
	// that has crashed.
	delay := maxListDelay
	if l.mayBeHandover(read) {
		delay = l.conn.SessionTimeout()
	}
	return read.list, len(read.list) > 0 && time.Since(l.doubtfulSince) >= delay, nil
}

// mayBeHandover reports whether the only news in read is that children have left, and the omitted ones may have
// replaced them.
func (l *lister) mayBeHandover(read listRead) bool {
	known := make(map[string]int64, len(l.latest))
	for _, z := range l.latest {
		known[z.Path] = z.Stat.Mzxid
	}

	hasNews := slices.ContainsFunc(read.list, func(z Znode) bool { return known[z.Path] != z.Stat.Mzxid })
	return !hasNews && read.listed >= len(l.latest)
}
