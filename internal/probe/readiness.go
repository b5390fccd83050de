package probe

import "sync/atomic"

// Readiness tracks whether a worker may take new work. One failed check pauses the worker, and one passed check
// resumes it. The zero value has no failed check.
type Readiness struct {
	failing   atomic.Bool
	hasPassed bool
}

// IsFailing reports whether the last check failed. It may be called concurrently with Record.
func (r *Readiness) IsFailing() bool { return r.failing.Load() }

// Record takes the result of a check, and tells the user about a change. A check that has never passed may be
// mistyped, so its failure is a warning. Later pauses are routine, for example for a check of the load.
func (r *Readiness) Record(result error, notify, warn func(format string, args ...any)) {
	const paused = "this worker takes no new work until its health check passes: %v"

	isFailing := result != nil
	wasFailing := r.failing.Swap(isFailing)
	if !isFailing {
		r.hasPassed = true
	}

	switch {
	case isFailing == wasFailing:
	case !isFailing:
		notify("the health check passes; this worker takes work again")
	case r.hasPassed:
		notify(paused, Describe(result))
	default:
		warn(paused, Describe(result))
	}
}
