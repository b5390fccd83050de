package job

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// FinalState is the eventual result of work that failed on this worker.
type Fate int

// The possible states.
const (
	Open          Fate = iota // not finished yet
	DoneElsewhere             // succeeded on another worker, so this worker was at fault
	NoEvidence                // abandoned or removed
)

const (
	failingAfter = 3  // consecutive failures that must succeed elsewhere before the worker counts as failing
	maxFollowed  = 16 // maximum number of failures tracked at a time
)

// HealthMessage returns the message to print when a worker's health changes.
func HealthMessage(failing bool) string {
	if failing {
		return "work that has failed here has succeeded on other workers; this worker backs off until its command succeeds"
	}
	return "the command has succeeded; this worker no longer backs off"
}

// FailingBackoff is the delay between attempts on a failing worker.
var Rests = Pauses{First: time.Second, Longest: time.Minute}

// pollBackoff is the delay between polls for the final state of failed work.
var fatePauses = Pauses{First: 250 * time.Millisecond, Longest: 10 * time.Second}

// Health detects a faulty worker. A worker is failing if, since its last success, several pieces of work have
// failed on it and then succeeded elsewhere. Failures alone prove nothing, since the work itself may be bad.
// Health is safe for concurrent use.
type Health struct {
	changed chan struct{}

	mu       sync.Mutex
	followed []string // IDs of unfinished work that failed on this worker
	blamed   int      // number of failures that then succeeded elsewhere
}

// NewHealth returns the health of a worker that has just started.
func NewHealth() *Health { return &Health{changed: make(chan struct{}, 1)} }

// Record notes the verdict of an attempt. Call it before other workers can see the verdict.
func (h *Health) Record(id string, v Verdict) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case v == Done && (h.blamed > 0 || len(h.followed) > 0):
		h.followed, h.blamed = nil, 0
	case v == Failed && h.blamed < failingAfter && len(h.followed) < maxFollowed && !slices.Contains(h.followed, id):
		h.followed = append(h.followed, id)
	default:
		return
	}
	select {
	case h.changed <- struct{}{}:
	default:
	}
}

// IsFailing reports whether the worker must back off.
func (h *Health) IsFailing() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.blamed >= failingAfter
}

// Follow polls the final state of failed work and calls publish whenever IsFailing changes, until ctx is
// done. Failed calls are retried. It does not poll while there are no unresolved failures.
func (h *Health) Follow(ctx context.Context, fates func(context.Context, []string) (map[string]Fate, error), publish func(ctx context.Context, failing bool) error) {
	published := false
	for rounds := 1; ; rounds++ {
		if ids := h.openFailures(); len(ids) > 0 {
			if found, err := fates(ctx, ids); err == nil && h.apply(found) {
				rounds = 1
			}
		}
		if failing := h.IsFailing(); failing != published && publish(ctx, failing) == nil {
			published = failing
		}
		var repeat <-chan time.Time
		if len(h.openFailures()) > 0 || h.IsFailing() != published {
			repeat = time.After(fatePauses.After(rounds))
		}
		select {
		case <-ctx.Done():
			return
		case <-repeat:
		case <-h.changed:
			rounds = 0
			await.Pause(ctx, fatePauses.First) // a broken command fails many times a second
		}
	}
}

// openFailures returns the IDs of failed work whose final state can still affect the worker's health.
func (h *Health) openFailures() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.blamed >= failingAfter {
		return nil
	}
	return slices.Clone(h.followed)
}

// apply stops tracking finished work, counts the work that succeeded elsewhere, and reports whether any had
// finished.
func (h *Health) apply(fates map[string]Fate) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := len(h.followed)
	h.followed = slices.DeleteFunc(h.followed, func(id string) bool {
		if fates[id] == DoneElsewhere {
			h.blamed++
		}
		return fates[id] != Open
	})
	return len(h.followed) < before
}
