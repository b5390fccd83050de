package job

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// FinalState is the eventual result of a queue item or pool task that failed on this worker.
type FinalState int

// The possible states.
const (
	Unfinished    FinalState = iota // not finished yet
	DoneElsewhere                   // succeeded on another worker, so this worker was at fault
	Inconclusive                    // failed permanently or was removed, which says nothing about this worker
)

// maxTracked is the maximum number of failures tracked at a time.
const maxTracked = 16

// HealthMessage returns the message to print when a worker's health changes.
func HealthMessage(failing bool) string {
	if failing {
		return "work that has failed here has succeeded on other workers; this worker backs off until its command succeeds"
	}
	return "the command has succeeded; this worker no longer backs off"
}

// pollBackoff is the delay between polls for the final state of failed work.
var pollBackoff = Backoff{First: 250 * time.Millisecond, Longest: 10 * time.Second}

// Health collects the evidence for a worker's [Standing]. It is safe for concurrent use.
type Health struct {
	changed   chan struct{}
	republish chan struct{}

	mu            sync.Mutex
	streak        []string // IDs of the first few pieces of work that failed since the last success
	tracked       []string // IDs of unfinished work that failed on this worker
	doneElsewhere int      // number of failures that then succeeded elsewhere
}

// NewHealth returns a Health with no recorded failures.
func NewHealth() *Health {
	return &Health{changed: make(chan struct{}, 1), republish: make(chan struct{}, 1)}
}

// Record notes the outcome of an attempt at the work with the given ID. Call it before storing the outcome in
// ZooKeeper, or Monitor could mistake this worker's own success for a success elsewhere.
func (h *Health) Record(id string, v Verdict) {
	h.mu.Lock()
	defer h.mu.Unlock()

	switch {
	case v == Done && len(h.streak) > 0:
		h.streak = nil
		h.tracked = nil
		h.doneElsewhere = 0
	case v == Failed && h.doneElsewhere < evidenceThreshold && len(h.tracked) < maxTracked && !slices.Contains(h.tracked, id):
		h.tracked = append(h.tracked, id)
		if len(h.streak) < evidenceThreshold && !slices.Contains(h.streak, id) {
			h.streak = append(h.streak, id)
		}
	default:
		return
	}

	select {
	case h.changed <- struct{}{}:
	default:
	}
}

// Forget stops tracking work that this worker is about to mark as dead, so that the work never counts as a
// success elsewhere. Its failure can still make the worker suspect.
func (h *Health) Forget(id string) { h.applyFinalStates(map[string]FinalState{id: Inconclusive}) }

// Standing returns the worker's current standing.
func (h *Health) Standing() Standing {
	h.mu.Lock()
	defer h.mu.Unlock()
	return standingOf(len(h.streak), h.doneElsewhere)
}

// Republish makes Monitor call publish even if the standing has not changed. It is for other facts that publish stores
// in the same znode, because a second writer could overwrite a newer value.
func (h *Health) Republish() {
	select {
	case h.republish <- struct{}{}:
	default:
	}
}

// Monitor polls finalStates for the work that failed on this worker, and calls publish whenever the standing
// changes, until ctx is done. If either callback fails, it is retried. Monitor does not poll while there are
// no unresolved failures. It calls notify when the worker starts or stops failing.
func (h *Health) Monitor(ctx context.Context, finalStates func(context.Context, []string) (map[string]FinalState, error), publish func(context.Context, Standing) error, notify func(string, ...any)) {
	published := Trusted
	mustRepublish := false
	for rounds := 1; ; rounds++ {
		if ids := h.unresolvedFailures(); len(ids) > 0 {
			if found, err := finalStates(ctx, ids); err == nil && h.applyFinalStates(found) {
				rounds = 1
			}
		}

		if now := h.Standing(); (now != published || mustRepublish) && publish(ctx, now) == nil {
			if (now == Failing) != (published == Failing) {
				notify("%s", HealthMessage(now == Failing))
			}
			published = now
			mustRepublish = false
		}

		var repeat <-chan time.Time
		if len(h.unresolvedFailures()) > 0 || h.Standing() != published || mustRepublish {
			repeat = time.After(pollBackoff.DelayAfter(rounds))
		}
		select {
		case <-ctx.Done():
			return
		case <-repeat:
		case <-h.republish:
			mustRepublish = true
			rounds = 0
		case <-h.changed:
			rounds = 0
			await.Sleep(ctx, pollBackoff.First) // throttle polling, since a broken command can fail many times a second
		}
	}
}

// unresolvedFailures returns the IDs of failed work whose final state can still affect the worker's health.
func (h *Health) unresolvedFailures() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.doneElsewhere >= evidenceThreshold {
		return nil
	}
	return slices.Clone(h.tracked)
}

// applyFinalStates stops tracking finished work, counts the work that succeeded elsewhere, and reports whether any had
// finished.
func (h *Health) applyFinalStates(finalStates map[string]FinalState) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := len(h.tracked)
	h.tracked = slices.DeleteFunc(h.tracked, func(id string) bool {
		if finalStates[id] == DoneElsewhere {
			h.doneElsewhere++
		}
		return finalStates[id] != Unfinished
	})
	return len(h.tracked) < before
}
