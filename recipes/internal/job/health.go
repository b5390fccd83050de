package job

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// Fate is what has become of work after it has failed on this worker.
type Fate int

// The fates.
const (
	Open          Fate = iota // it has not ended
	DoneElsewhere             // so the failure was this worker's
	NoEvidence                // it was given up or removed
)

const (
	failingAfter = 3  // failures in a row that have succeeded elsewhere
	maxFollowed  = 16 // failures whose fate a worker follows at a time
)

// HealthMessage returns the message of a worker whose health has changed.
func HealthMessage(failing bool) string {
	if failing {
		return "work that has failed here has succeeded on other workers; this worker backs off until its command succeeds"
	}
	return "the command has succeeded; this worker no longer backs off"
}

// Rests are the pauses of a failing worker between two tries.
var Rests = Pauses{First: time.Second, Longest: time.Minute}

// fatePauses are the pauses between two reads of the fates.
var fatePauses = Pauses{First: 250 * time.Millisecond, Longest: 10 * time.Second}

// Health finds out that a worker is failing: since its last success, work has failed on it and then succeeded
// elsewhere. Failures alone say nothing, since the work may be bad. Several goroutines may use it.
type Health struct {
	changed chan struct{}

	mu       sync.Mutex
	followed []string // the work that has failed here, and has not ended
	blamed   int      // how much of it was done elsewhere
}

// NewHealth returns the health of a worker that has just started.
func NewHealth() *Health { return &Health{changed: make(chan struct{}, 1)} }

// Record notes the verdict of a try. Call it before other workers can see the verdict.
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

// Follow reads the fates of failed work, and calls publish whenever IsFailing has changed, until ctx ends.
// It repeats calls that fail. It sends no request while no failure is open.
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

// openFailures returns the work whose fate can still change the health.
func (h *Health) openFailures() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.blamed >= failingAfter {
		return nil
	}
	return slices.Clone(h.followed)
}

// apply reports whether any work has ended.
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
