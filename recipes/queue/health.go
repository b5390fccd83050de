package queue

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// maxFailures is the size at which a failureLog is cleared. It exceeds MaxEntries, so the log can hold a
// failure for every item of a full queue.
const maxFailures = 20_000

// failureLog records the items that have failed on this worker, keyed by znode name. It is safe for
// concurrent use.
type failureLog struct {
	mu    sync.Mutex
	items map[string]failure
}

type failure struct {
	czxid      int64 // the item's czxid
	claimCount int   // the item's claim count when it failed
}

func (f *failureLog) add(i *Item) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.items == nil || len(f.items) == maxFailures {
		f.items = make(map[string]failure)
	}
	f.items[i.Name] = failure{i.czxid, i.Runs}
}

func (f *failureLog) get(name string) (failure, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	last, ok := f.items[name]
	return last, ok
}

// entriesToSkip returns the entries that this worker should leave to other workers for now. If an item has
// failed here and there are n other healthy workers, this worker skips the item until it has been claimed n
// more times. Retries therefore rotate among the workers.
func (w *worker) entriesToSkip(ctx context.Context, list []entry) (map[string]bool, error) {
	var paths []string
	for _, e := range list {
		if _, failed := w.failures.get(e.name); failed {
			paths = append(paths, w.q.entryPath(e.name))
		}
	}
	if len(paths) == 0 {
		return nil, nil
	}
	others, err := w.countHealthyPeers(ctx)
	if err != nil || others == 0 {
		return nil, err
	}
	found, err := w.q.readAll(ctx, paths, ops.Want{Stat: true})
	skipped := make(map[string]bool)
	for i, f := range found {
		name := ops.Base(paths[i])
		if last, _ := w.failures.get(name); f.Err == nil && f.Stat.Czxid == last.czxid && claimCount(f.Stat)-last.claimCount < others {
			skipped[name] = true
		}
	}
	return skipped, err
}

// countHealthyPeers returns the number of other workers that have not marked themselves as failing; see
// [job.Health].
func (w *worker) countHealthyPeers(ctx context.Context) (n int, err error) {
	dir := ops.Parent(w.node)
	names, err := w.q.children(ctx, dir)
	if err != nil {
		return 0, err
	}
	var paths []string
	for _, name := range names {
		if name != ops.Base(w.node) {
			paths = append(paths, ops.Join(dir, name))
		}
	}
	found, err := w.q.readAll(ctx, paths, ops.Want{Data: true})
	for _, f := range found {
		if _, failing := recipelayout.ParseQueueWorker(f.Data); f.Err == nil && f.Stat.EphemeralOwner != 0 && !failing {
			n++
		}
	}
	return n, err
}

func (q *Queue) readAll(ctx context.Context, paths []string, want ops.Want) (found []ops.Found, err error) {
	if len(paths) == 0 {
		return nil, nil
	}
	err = q.retryRead(ctx, func() (err error) {
		found, err = q.conn.ReadAll(ctx, paths, want)
		return err
	})
	return found, err
}

// shouldSkipLastAttempt reports whether this worker is failing and should leave the item's last attempt to a
// healthy worker.
func (w *worker) shouldSkipLastAttempt(ctx context.Context, i *Item) bool {
	if i.Try != w.Tries || !w.health.IsFailing() {
		return false
	}
	others, err := w.countHealthyPeers(ctx)
	return err != nil || others > 0
}

// maxNewLetters is the maximum number of new dead letters that a finalStateReader reads at a time.
const maxNewLetters = 64

// finalStateReader determines the eventual result of failed items, for [job.Health]. An item that disappeared
// without a dead letter has succeeded, unless the queue was cleared after it was pushed.
type finalStateReader struct {
	q            *Queue
	failures     *failureLog
	newestLetter string // name of the newest dead letter seen so far
}

func (r *finalStateReader) finalStates(ctx context.Context, names []string) (map[string]job.FinalState, error) {
	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = r.q.entryPath(name)
	}
	found, err := r.q.readAll(ctx, paths, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}
	finalStates := make(map[string]job.FinalState)
	for i, name := range names {
		if errors.Is(found[i].Err, ops.ErrNoNode) {
			finalStates[name] = job.DoneElsewhere
		}
	}
	if len(finalStates) == 0 {
		return nil, nil
	}
	cleared, err := r.q.lastClearZxid(ctx)
	if err != nil {
		return nil, err
	}
	for name := range finalStates {
		if last, _ := r.failures.get(name); last.czxid < cleared {
			finalStates[name] = job.Inconclusive
		}
	}
	letters, complete, err := r.newLetters(ctx)
	for _, name := range names {
		if (!complete && finalStates[name] != job.Unfinished) || slices.ContainsFunc(letters, func(l Letter) bool { return l.Entry == name }) {
			finalStates[name] = job.Inconclusive
		}
	}
	return finalStates, err
}

// newLetters returns the dead letters created since the last call. If there are more than maxNewLetters, it
// returns none and complete is false.
func (r *finalStateReader) newLetters(ctx context.Context) (letters []Letter, complete bool, err error) {
	names, err := r.q.children(ctx, r.q.metaPath(recipelayout.QueueDead))
	names = slices.DeleteFunc(names, func(name string) bool { return name <= r.newestLetter })
	if err != nil || len(names) == 0 {
		return nil, true, err
	}
	if complete = len(names) <= maxNewLetters; complete {
		letters, err = r.q.Letters(ctx, names)
	}
	if err == nil {
		r.newestLetter = slices.Max(names)
	}
	return letters, complete, err
}

// publishHealth stores this worker's health in its znode, where other workers read it, and notifies the user.
func (w *worker) publishHealth(ctx context.Context, failing bool) error {
	if _, err := w.q.conn.Set(ctx, w.node, recipelayout.FormatQueueWorker(w.q.clientName, failing), ops.Any); err != nil {
		return err
	}
	w.notify("%s", job.HealthMessage(failing))
	return nil
}

// backOff makes a failing worker wait before its next item, with exponential backoff. In drain mode the wait
// ends early when the queue is empty.
func (w *worker) backOff(ctx context.Context) {
	if !w.health.IsFailing() {
		w.backoffCount = 0
		return
	}
	w.backoffCount++
	ctx, cancel := context.WithTimeout(ctx, job.FailingWorkerBackoff.DelayAfter(w.backoffCount))
	defer cancel()
	for await.Sleep(ctx, job.FailingWorkerBackoff.First) && w.health.IsFailing() {
		if w.Drain {
			if names, err := w.q.children(ctx, w.q.entriesDir); err == nil && len(names) == 0 {
				return
			}
		}
	}
}
