// Package reconcile repeats an apply after each change of its source or its target.
package reconcile

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"iter"
	"path/filepath"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/watch"
)

// Subtree is a subtree to watch.
type Subtree struct {
	Dial watch.Dial
	Path string
}

// Config says what to watch.
type Config struct {
	Subtrees   []Subtree
	File       string        // a file or folder, or ""
	FilePause  time.Duration // between two checks of File
	RetryAfter time.Duration // until a failed apply is repeated, if nothing changes
	Notice     func(string)
}

// Loop knows when an apply is due.
type Loop struct {
	Config

	ctx      context.Context
	cancel   context.CancelCauseFunc
	changed  chan struct{}
	watchers sync.WaitGroup
}

// Start begins to watch, until ctx ends or the caller closes the Loop.
func Start(ctx context.Context, cfg Config) (*Loop, error) {
	l := &Loop{Config: cfg, changed: make(chan struct{}, 1)}
	l.ctx, l.cancel = context.WithCancelCause(ctx)
	for _, s := range cfg.Subtrees {
		w, err := watch.Open(l.ctx, s.Dial, watch.Options{Paths: []string{s.Path}, Recursive: true, OnMessage: cfg.Notice})
		if err != nil {
			l.Close()
			return nil, err
		}
		l.watchers.Go(func() { l.followZnodes(w) })
	}
	last := fingerprint(l.File)
	l.watchers.Go(func() { l.followFiles(last) })
	l.markDue() // something may have changed since the caller's apply
	return l, nil
}

// Close ends the watches.
func (l *Loop) Close() {
	l.cancel(nil)
	l.watchers.Wait()
}

func (l *Loop) followZnodes(w *watch.Watcher) {
	defer w.Close()
	for _, err := range w.Follow(l.ctx, watch.Limits{}) {
		if err != nil {
			l.cancel(err) // without the watch, changes would go unnoticed
			return
		}
		l.markDue()
	}
}

func (l *Loop) followFiles(last uint64) {
	for await.Pause(l.ctx, l.FilePause) {
		if now := fingerprint(l.File); now != last {
			last = now
			l.markDue()
		}
	}
}

func (l *Loop) markDue() {
	select {
	case l.changed <- struct{}{}:
	default: // it is due already
	}
}

// Results yields the result of the caller's first apply, and then calls apply whenever that is due. It leaves out
// zero results, reports failures as notices, and ends with the reason why the Loop has ended.
func Results[T comparable](l *Loop, first T, firstErr error, apply func() (T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var zero T
		for result, err := first, firstErr; result == zero || yield(result, nil); result, err = apply() {
			if !l.awaitTurn(err) {
				yield(zero, context.Cause(l.ctx))
				return
			}
		}
	}
}

// awaitTurn waits until the apply after one with this error is due. It returns false if the Loop has ended.
func (l *Loop) awaitTurn(err error) bool {
	var retry <-chan time.Time
	if err != nil && l.ctx.Err() == nil {
		l.Notice(err.Error() + "; trying again")
		retry = time.After(l.RetryAfter)
		if IsRace(err) {
			l.markDue()
		}
	}
	select {
	case <-l.ctx.Done():
	case <-l.changed:
	case <-retry:
	}
	return l.awaitQuietFiles()
}

// awaitQuietFiles waits until the files stay the same for a while: git, for example, writes one after the other.
func (l *Loop) awaitQuietFiles() bool {
	for {
		before := fingerprint(l.File)
		if !await.Pause(l.ctx, l.FilePause) {
			return false
		}
		if fingerprint(l.File) == before {
			return true
		}
	}
}

// IsRace reports whether another apply may succeed at once: another client, or an editor, has been faster.
func IsRace(err error) bool {
	return errors.Is(err, backup.ErrConflict) || errors.Is(err, backup.ErrEdited)
}

// fingerprint returns a hash that changes with a file, or with those in a folder.
func fingerprint(name string) uint64 {
	if name == "" {
		return 0
	}
	h := fnv.New64a()
	_ = filepath.WalkDir(localfile.LinkTarget(name), func(name string, e fs.DirEntry, err error) error { // what cannot be read is part of the state
		if err == nil {
			info, failed := e.Info()
			if err = failed; err == nil {
				fmt.Fprintln(h, name, info.Size(), info.ModTime().UnixNano(), info.Mode())
				return nil
			}
		}
		fmt.Fprintln(h, name, errors.Unwrap(err))
		return nil
	})
	return h.Sum64()
}
