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
	d.Failed++
	d.Why = why
	d.FailedOn = append(others[max(len(others)+1-maxFailedOn, 0):], name)
}

func (d *descriptor) tries() job.Tries { return job.Tries{Failed: d.Failed, Limit: d.Tries} }

// retryDelay returns the pause before the task's next run. A descriptor does not record whether the last run
// failed or was postponed, so the longer pause applies.
func (d *descriptor) retryDelay() (pause time.Duration) {
	if d.Later > 0 {
		pause = job.PostponedTaskBackoff.DelayAfter(d.Failed + d.Later)
	}
	if d.Failed > 0 {
		pause = max(pause, job.FailedTaskBackoff.DelayAfter(d.Failed))
	}
	return pause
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
// The worker's [job.Standing] decides the exceptions to this rotation.
func (v *view) eligibleFor(o descriptor) func(*workerState) bool {
	var fleet job.Fleet
	lowestRank := [len(fleet)]int{math.MaxInt, math.MaxInt, math.MaxInt} // by standing
	for _, m := range v.workers {
		if s := m.profile.standing(); m.takesTasks() && m.hasTags(o) {
			fleet[s]++
			lowestRank[s] = min(lowestRank[s], m.failureRank(o))
		}
	}

	tries, turn := o.tries(), lowestRank[job.Trusted]
	switch {
	case fleet.Healthy() == 0:
		turn = lowestRank[job.Failing]
	case !job.Suspect.MustDecline(tries, fleet):
		turn = min(turn, lowestRank[job.Suspect])
	}

	return func(m *workerState) bool {
		s := m.profile.standing()
		return m.hasTags(o) && !s.MustDecline(tries, fleet) && (m.failureRank(o) <= turn || s.MayRunOutOfTurn(tries, fleet))
	}
}

func (p *workerProfile) standing() job.Trust {
	switch {
	case p.Failing:
		return job.Failing
	case p.Suspect:
		return job.Suspect
	}
	return job.Trusted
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

// finalStates looks up the eventual result of each task, for [job.Standing].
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

// publishStanding stores this worker's standing in its znode, which the dispatcher watches.
func (w *worker) publishStanding(ctx context.Context, s job.Trust) error {
	return w.updateProfile(ctx, w.name, func(p *workerProfile) {
		p.Suspect = s == job.Suspect
		p.Failing = w.isFailing(s)
	})
}
