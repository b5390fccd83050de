package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// maxClockSkew is how far a run record may always be in the future. A job is reported as overdue if its record is
// further ahead than both maxClockSkew and the limit of --older.
const maxClockSkew = time.Hour

// markIfStuck marks the recipe stuck or overdue if a client, an item or its last success is older than limit.
// A zero limit disables the check.
func (r *Recipe) markIfStuck(now time.Time, limit time.Duration) {
	if limit <= 0 || r.State == Blocked {
		return
	}

	mark := func(at time.Time, state State, format string) {
		r.State = state
		r.Trouble = strings.TrimSuffix(fmt.Sprintf(format, at.Format(time.RFC3339))+"; "+r.Trouble, "; ")
	}
	check := func(f Metric[time.Time], state State, format string) {
		if since, ok := f.Get(); ok && now.Sub(since) > limit && r.State != state {
			mark(since, state, format)
		}
	}

	switch r.Kind {
	case recipelayout.Lock, recipelayout.Semaphore:
		check(r.Since, Stuck, "a holder has been there since %s")
		check(r.Oldest, Stuck, "a client has waited since %s")
	case recipelayout.Barrier:
		check(r.Since, Stuck, "the round has run since %s")
		check(r.Oldest, Stuck, "a member has waited since %s")
	case recipelayout.Latch:
		check(r.Since, Stuck, "it has been closed since %s")
	case recipelayout.Queue, recipelayout.Pool:
		check(r.Oldest, Stuck, "an item has waited since %s")
		check(r.Since, Stuck, "an item has run since %s")
	case recipelayout.Shards:
		if len(r.FailingKeys) > 0 && now.Sub(r.FailingKeys[0].Since) > limit {
			k := r.FailingKeys[0]
			r.State, r.Trouble = Stuck, fmt.Sprintf("key %s has been failing on %s since %s: %s", k.Key, k.Who, k.Since.Format(time.RFC3339), k.Reason)
		}
	case recipelayout.Once:
		if !r.Final {
			check(r.Success, Overdue, "the last success began at %s")
			check(r.Tried, Overdue, "no run has succeeded since the first try at %s")
			if r.lastRecord.Sub(now) > max(limit, maxClockSkew) {
				mark(r.lastRecord, Overdue, "the last run is recorded in the future, at %s, so a clock is or was wrong")
			}
		}
	}
}

// Verdict is the overall result of a report.
type Verdict string

// The verdicts.
const (
	VerdictOK      Verdict = "ok"
	VerdictStuck   Verdict = "stuck"   // a recipe is stuck, blocked, failed or overdue
	VerdictUnknown Verdict = "unknown" // no problem was found, but some znodes are unreadable
)

// Verdict returns the overall result.
func (r *Report) Verdict() Verdict {
	switch {
	case len(r.UnhealthyRecipes()) > 0:
		return VerdictStuck
	case len(r.Unread) > 0:
		return VerdictUnknown
	}
	return VerdictOK
}

// UnhealthyRecipes returns the recipes that are blocked, stuck, failed or overdue.
func (r *Report) UnhealthyRecipes() []Recipe {
	var some []Recipe
	for _, j := range r.Jobs {
		if j.Trouble != "" {
			some = append(some, j)
		}
	}
	return some
}

// IsCritical reports whether any --once or --once-per job is overdue and has failed since its last success.
func (r *Report) IsCritical() bool {
	return slices.ContainsFunc(r.Jobs, func(j Recipe) bool { return j.State == Overdue && j.Failure != nil })
}
