package pool

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// maxFailedOn is the number of worker names that a task remembers in descriptor.FailedOn.
const maxFailedOn = 8

// recordFailure records a failed attempt on the given worker.
func (d *descriptor) recordFailure(worker, why string) {
	name := recipelayout.WorkerName(worker)
	others := slices.DeleteFunc(slices.Clone(d.FailedOn), func(n string) bool { return n == name })
	d.Failed, d.Why, d.FailedOn = d.Failed+1, why, append(others[max(len(others)+1-maxFailedOn, 0):], name)
}

// failureRank returns -1 if the task has not failed on s. Otherwise, the more recent the failure, the higher
// the rank.
func (s *workerState) failureRank(o descriptor) int {
	return slices.Index(o.FailedOn, recipelayout.WorkerName(s.name))
}

// eligibleFor returns a predicate that reports whether a worker may be assigned the task, regardless of its
// current load. The worker must have the task's tags. Workers on which the task has not failed are preferred,
// followed by the one on which it failed longest ago.
//
// A worker is called failing if tasks that failed on it have succeeded elsewhere; see [job.Health]. As long
// as a healthy worker could run the task, the task neither waits for a failing worker nor spends its last
// attempt on one.
func (v *view) eligibleFor(o descriptor) func(*workerState) bool {
	const none = math.MaxInt
	healthy, failing := none, none // the lowest failureRank among the healthy and among the failing workers
	for _, m := range v.workers {
		switch {
		case !m.takesTasks() || !m.hasTags(o):
		case m.profile.Failing:
			failing = min(failing, m.failureRank(o))
		default:
			healthy = min(healthy, m.failureRank(o))
		}
	}
	return func(m *workerState) bool {
		switch {
		case !m.hasTags(o):
			return false
		case healthy == none:
			return m.failureRank(o) <= failing
		case m.profile.Failing && o.Failed+1 >= o.Tries:
			return false
		}
		return m.failureRank(o) <= healthy
	}
}

// startBackoff delays the next assignment to a failing worker, with exponential backoff.
func (s *workerState) startBackoff() {
	if !s.profile.Failing {
		s.backoffCount = 0
		return
	}
	s.backoffCount++
	s.backoffUntil = time.Now().Add(job.FailingWorkerBackoff.DelayAfter(s.backoffCount))
}

// finalStates looks up the eventual result of each task, for [job.Health].
func (w *worker) finalStates(ctx context.Context, ids []string) (map[string]job.FinalState, error) {
	states, err := w.readStates(ctx, ids)
	finalStates := make(map[string]job.FinalState, len(ids))
	for _, id := range ids {
		switch states[id] {
		case tasksDir:
		case doneDir:
			finalStates[id] = job.DoneElsewhere
		default:
			finalStates[id] = job.Inconclusive
		}
	}
	return finalStates, err
}

// publishHealth stores this worker's health in its znode, which the dispatcher watches, and notifies the
// user.
func (w *worker) publishHealth(ctx context.Context, failing bool) error {
	if err := w.updateProfile(ctx, w.name, func(p *workerProfile) { p.Failing = failing }); err != nil {
		return err
	}
	w.notify("%s", job.HealthMessage(failing))
	return nil
}
