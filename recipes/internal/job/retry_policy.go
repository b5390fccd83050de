package job

import "time"

// This file has the decisions about retries that queues and pools share. They balance two goals: a broken worker
// must not use up the attempts of good items, and ordinary failures must not slow a batch down.
// TestRetryScorecard in package simtest measures both.
//
// By default, the retries of an item rotate among the workers, even if the next worker is busy. The item may be
// able to succeed on only one host. A queue and a pool each track whose turn it is in their own way.

// Trust is the level of a worker's [Standing]. It says how likely the worker is to be broken. Workers publish it to
// their peers.
type Trust int

const (
	// Trusted is the standing of a new worker, and of a worker whose command has just succeeded.
	Trusted Trust = iota
	// Suspect means that several items in a row have failed. The items may be at fault, so the user is not told.
	Suspect
	// Failing means that several of those items have then succeeded elsewhere, so the worker is at fault.
	Failing
)

// evidenceThreshold is the number of items that change a worker's standing. One or two failures in a row are
// common on healthy workers.
const evidenceThreshold = 3

// trustFor judges a worker by the number of different items that have failed on it since its last success, and
// the number of those that have succeeded elsewhere.
func trustFor(failed, doneElsewhere int) Trust {
	switch {
	case doneElsewhere >= evidenceThreshold:
		return Failing
	case failed >= evidenceThreshold:
		return Suspect
	}
	return Trusted
}

// Fleet counts the workers that could run an item, by their standing. It includes the worker in question.
type Fleet [Failing + 1]int

// Healthy returns the number of workers that are not failing. Retries wait only for these workers, because a
// failing worker backs off.
func (f Fleet) Healthy() int { return f[Trusted] + f[Suspect] }

func (f Fleet) size() int { return f.Healthy() + f[Failing] }

// Tries describes an item's next attempt by the number of failed attempts and their limit.
type Tries struct{ Failed, Limit int }

// IsLast reports whether the item dies if the attempt fails. Such an item must be passed to [Standing.Forget] when
// it dies, because it cannot succeed elsewhere.
func (t Tries) IsLast() bool { return t.Failed+1 >= t.Limit }

// MayRunOutOfTurn reports whether a worker may retry an item without waiting for the rotation. Most failures are
// transient, and a large worker would otherwise hand all its retries to a small one. Only the first retry is
// exempt, and only if an attempt remains for every other worker.
func (s Trust) MayRunOutOfTurn(t Tries, f Fleet) bool {
	return s == Trusted && t.Failed == 1 && f.size() < t.Limit
}

// MustDecline reports whether a worker must leave an item's last attempt to a worker in better standing.
//
// Several broken workers can use up all attempts before any of them is known to be failing, so suspicion is
// enough. That is unnecessary between two workers, because the rotation reaches both. A suspect worker also runs
// an item's only attempt, or it could never regain trust.
func (s Trust) MustDecline(t Tries, f Fleet) bool {
	switch s {
	case Failing:
		return t.IsLast() && f.Healthy() > 0
	case Suspect:
		return t.IsLast() && t.Failed > 0 && f[Trusted] > 0 && f.size() > 2
	}
	return false
}

// CountsStoppingPeers reports whether a queue worker leaves retries to peers that take no more items. That delays
// the retries, but keeps a broken worker from killing the backlog while a healthy one is being replaced.
func (s Trust) CountsStoppingPeers() bool { return s != Trusted }

// QuickFailure is the run time below which a failing command can kill items much faster than others complete them.
const QuickFailure = time.Second

// MustBackOff reports whether a queue worker must pause before each item. With a limit of one attempt, no failure
// can succeed elsewhere, so no worker is ever known to be failing. The only sign is then a long series of quick
// failures, which failsQuickly reports, beside a trusted peer. If every worker is suspect, the items are probably
// bad, and the batch runs at full speed.
func (s Trust) MustBackOff(limit int, failsQuickly bool, f Fleet) bool {
	return s == Failing || (s == Suspect && limit == 1 && failsQuickly && f[Trusted] > 0)
}

// The pauses between attempts.
var (
	// FailingWorkerBackoff paces a worker that backs off. The worker keeps trying, so that it notices a repair.
	FailingWorkerBackoff = Backoff{First: time.Second, Longest: time.Minute}
	// FailedTaskBackoff lets the five attempts of a pool task outlast a short outage, as a queue's default pause does.
	FailedTaskBackoff = Backoff{First: time.Second, Longest: time.Minute}
	// PostponedTaskBackoff is shorter, because postponing a task uses no attempt.
	PostponedTaskBackoff = Backoff{First: 200 * time.Millisecond, Longest: time.Minute}
)
