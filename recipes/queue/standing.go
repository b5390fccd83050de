package queue

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// maxFailures is the size at which a failureLog is cleared. It exceeds MaxEntries, so the log can hold a
// failure for every item of a full queue.
const maxFailures = 20_000

// failureLog records the items that have failed on this worker or that it has declined, keyed by znode name.
// It is safe for concurrent use.
type failureLog struct {
	mu    sync.Mutex
	items map[string]failure
}

type failure struct {
	czxid      int64     // the item's czxid
	turnCount  int       // the item's turn count when it failed
	declinedAs job.Trust // the worker's standing when it declined the item; Trusted if it ran the item
}

func (f *failureLog) add(i *Item) { f.set(i.Name, failure{czxid: i.czxid, turnCount: i.turnCount}) }

func (f *failureLog) set(name string, last failure) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.items == nil || len(f.items) == maxFailures {
		f.items = make(map[string]failure)
	}
	f.items[name] = last
}

func (f *failureLog) get(name string) (failure, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	last, ok := f.items[name]
	return last, ok
}

// A broken worker can fail thousands of items before it is known to be failing. No peer waits for its turn from
// then on, so it polls only the first few of those items, and less often.
const (
	failingRecheckItems = 4
	failingRecheckDelay = 3 * time.Second
)

// entriesToSkip returns the entries that this worker should leave to other workers for now, and the minimum time
// until it should check again. If an item has failed here and there are n other healthy workers, this worker skips
// the item until it has been claimed or declined n more times. Retries therefore rotate among the workers.
func (w *worker) entriesToSkip(ctx context.Context, list []entry) (skipped map[string]bool, recheck time.Duration, err error) {
	var paths []string
	skipped = make(map[string]bool)
	for _, e := range list {
		if _, failed := w.failures.get(e.name); failed {
			paths, skipped[e.name] = append(paths, w.q.entryPath(e.name)), true
		}
	}
	if len(paths) == 0 {
		return nil, 0, nil
	}

	standing := w.standing.Trust()
	all, err := w.readFleet(ctx, standing)
	peers := all
	peers[standing]--
	if err != nil || peers.Healthy() == 0 {
		return nil, 0, err
	}

	if standing == job.Failing {
		paths, recheck = paths[:min(len(paths), failingRecheckItems)], failingRecheckDelay
	}
	found, err := w.q.readAll(ctx, paths, ops.Want{Stat: true})
	for i, f := range found {
		name, tries := ops.Base(paths[i]), job.Tries{Failed: attemptCount(f.Stat), Limit: w.Tries}
		last, _ := w.failures.get(name)
		// A failing worker declines without passing its turn, so it must decide again once its peers wait for it.
		mustReconsider := last.declinedAs != job.Trusted && (last.declinedAs != standing || !standing.MustDecline(tries, all))
		hasTurn := turnCount(f.Stat)-last.turnCount >= peers.Healthy() || mustReconsider
		if f.Err != nil || f.Stat.Czxid != last.czxid || hasTurn || standing.MayRunOutOfTurn(tries, all) {
			delete(skipped, name)
		}
	}

	return skipped, recheck, err
}

// readFleet counts the queue's workers, including this one, which has the given standing.
func (w *worker) readFleet(ctx context.Context, own job.Trust) (all job.Fleet, err error) {
	all[own]++
	dir := ops.Parent(w.node)
	names, err := w.q.children(ctx, dir)
	if err != nil {
		return all, err
	}

	var paths []string
	for _, name := range names {
		if name != ops.Base(w.node) {
			paths = append(paths, ops.Join(dir, name))
		}
	}

	found, err := w.q.readAll(ctx, paths, ops.Want{Data: true})
	for _, f := range found {
		switch peer := recipelayout.ParseQueueWorker(f.Data); {
		case f.Err != nil, f.Stat.EphemeralOwner == 0, peer.Stopping && !own.CountsStoppingPeers():
		case peer.Failing:
			all[job.Failing]++
		case peer.Suspect:
			all[job.Suspect]++
		default:
			all[job.Trusted]++
		}
	}
	return all, err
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

// maxNewLetters is the maximum number of new dead letters that a finalStateReader reads at a time.
const maxNewLetters = 64

// finalStateReader determines the eventual result of failed items, for [job.Standing]. An item that disappeared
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

	complete = len(names) <= maxNewLetters
	if complete {
		letters, err = r.q.Letters(ctx, names)
	}
	if err == nil {
		r.newestLetter = slices.Max(names)
	}
	return letters, complete, err
}

// publishStanding stores this worker's standing in its znode, where other workers read it. A paused worker counts as
// failing, so that no retry waits for its turn.
func (w *worker) publishStanding(ctx context.Context, s job.Trust, stopping bool) error {
	value := recipelayout.QueueWorker{
		Name:     w.q.clientName,
		Suspect:  s == job.Suspect,
		Failing:  s == job.Failing || w.readiness.IsFailing(),
		Stopping: stopping,
	}
	_, err := w.q.conn.Set(ctx, w.node, value.Format(), ops.Any)
	return err
}

// monitorStanding keeps the published standing up to date until ctx is done.
func (w *worker) monitorStanding(ctx context.Context) {
	publish := func(ctx context.Context, s job.Trust) error { return w.publishStanding(ctx, s, false) }
	w.standing.Monitor(ctx, (&finalStateReader{q: w.q, failures: &w.failures}).finalStates, publish, w.notify)
}

// announceStop tells the peers that this worker takes no more items, unless cancel is called within a second. A
// worker that exits at once thus sends no request.
func (w *worker) announceStop() (cancel func() bool) {
	return time.AfterFunc(time.Second, func() {
		// After an error, retries wait until this worker exits.
		_ = w.publishStanding(w.sessionCtx, w.standing.Trust(), true)
	}).Stop
}

// quickFailureLimit is the number of quick failures in a row after which a worker with one try per item may be
// broken. Shorter series are common in healthy batches, for example if the command is a search.
const quickFailureLimit = 30

func (w *worker) failsQuickly() bool { return w.quickFailures.Load() >= quickFailureLimit }

// mustBackOff reports whether the worker must pause before each item.
func (w *worker) mustBackOff(ctx context.Context) bool {
	standing, failsQuickly := w.standing.Trust(), w.failsQuickly()
	var all job.Fleet
	if standing == job.Suspect && w.Tries == 1 && failsQuickly { // otherwise the fleet does not matter
		all, _ = w.readFleet(ctx, standing) // an unreadable peer is not trusted
	}
	return standing.MustBackOff(w.Tries, failsQuickly, all)
}

// backOff makes a broken worker wait before its next item, with exponential backoff. In drain mode the wait
// ends early when the queue is empty.
func (w *worker) backOff(ctx context.Context) {
	if !w.failsQuickly() {
		w.reportedSlowdown = false
	}
	if !w.mustBackOff(ctx) {
		w.backoffCount = 0
		return
	}

	// monitorStanding reports only a worker that is known to be failing. backoffCount cannot limit this notice to one,
	// because it starts again whenever the peers become suspect too.
	if w.standing.Trust() == job.Suspect && !w.reportedSlowdown {
		w.reportedSlowdown = true
		w.notify("%d items in a row have failed within a second each, so this worker may be broken; it backs off while these quick failures continue", quickFailureLimit)
	}

	w.backoffCount++
	ctx, cancel := context.WithTimeout(ctx, job.FailingWorkerBackoff.DelayAfter(w.backoffCount))
	defer cancel()
	for await.Sleep(ctx, job.FailingWorkerBackoff.First) && w.mustBackOff(ctx) {
		if w.UntilEmpty {
			if names, err := w.q.children(ctx, w.q.entriesDir); err == nil && len(names) == 0 {
				return
			}
		}
	}
}
