package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// ErrNotYet means that a condition was not met within the time allowed.
var ErrNotYet = errors.New("condition not met")

// WaitOptions describes the conditions for [Wait]. Every path must satisfy all of them at the same time.
// Placeholder znodes (see [ops.ScanOptions]) are ignored unless they are named explicitly.
type WaitOptions struct {
	Paths []string
	// Patterns must each match at least one znode, and every match must satisfy the conditions. With Gone,
	// there must be no match. While a znode exists whose path equals a pattern literally, it is the only
	// match.
	Patterns []string
	Gone     bool // the znode must not exist; otherwise it must exist
	All      []Condition
	// Stable is how long the conditions must hold continuously. A [Gap] restarts the period, because they may
	// not have held during the gap. The period does not end while the connection is known to be lost.
	Stable time.Duration
	Once   bool // check once, without waiting

	// OnUnmet, if set, is called whenever Wait is about to block. It receives a description of the first unmet
	// condition, or "" during the Stable period.
	OnUnmet func(condition string)
	// OnMessage is as in [Options].
	OnMessage func(line string)
}

// Wait blocks until the conditions in opts hold. If the deadline of ctx passes first, it returns an
// [ErrNotYet] that describes an unmet condition, or [ops.ErrNoServer] if no server was ever reached. It also
// fails if the conditions may hold only because the servers have lost znodes, as in a restore from a backup.
//
// Conditions on several znodes must survive the changes that arrive while the znodes are read. Wait can therefore
// miss a state of several znodes that lasts less than a round trip. If the znodes change faster than they can be read,
// no state can be proved. Wait then succeeds once five further reads in a row have agreed with the conditions.
func Wait(ctx context.Context, dial Dial, opts WaitOptions) error {
	values := slices.ContainsFunc(opts.All, Condition.Valued)
	w, err := Open(ctx, dial, Options{Paths: opts.Paths, Patterns: opts.Patterns, Values: values, HidePlaceholders: true, OnMessage: opts.OnMessage})
	if err != nil {
		return opts.timeoutError(ctx, err, "")
	}
	defer w.Close()
	return waitOn(ctx, w, opts)
}

// waiter is one call of Wait.
type waiter struct {
	opts    WaitOptions
	watcher *Watcher
	now     *waitState
	lost    lostZnodes

	missing     string    // describes the first unmet condition, if there is one
	since       time.Time // when the conditions became true; zero while they are false
	reconnected bool      // since is the end of a Gap
	denial      error     // a znode is unreadable, so the wait fails instead of blocking again
	proof       proof
}

func waitOn(ctx context.Context, w *Watcher, opts WaitOptions) error {
	now, err := opts.initialState(w)
	if err != nil {
		return err
	}

	t := &waiter{opts: opts, watcher: w, now: now, lost: lostZnodes{}}
	w.onDataLoss = func() { t.lost.addRelevant(w, opts) }
	w.onSkip = t.considerSkipped
	t.evaluate()

	for {
		if t.hasHeld() && t.isProven() {
			if err := t.lost.check(w); err == nil || !t.lost.isReturning(ctx, w) {
				return err
			}
			t.since = time.Time{} // decide again after its event
		}
		if t.denial != nil && !t.hasHeld() {
			return t.denial
		}
		if opts.Once && (!t.hasHeld() || t.proof.objection != "") {
			return opts.unmetError(t.describeUnmet())
		}

		if done, err := t.advance(ctx); done || err != nil {
			return err
		}
	}
}

// hasHeld reports whether the conditions have held for long enough, according to the events so far.
func (t *waiter) hasHeld() bool { return !t.since.IsZero() && time.Since(t.since) >= t.opts.Stable }

// advance processes the next events. It reports whether one of them has proved the conditions by itself.
func (t *waiter) advance(ctx context.Context) (done bool, err error) {
	var events []Event
	isConfirming := t.hasHeld()
	if isConfirming {
		t.proof.beginBatch()
		events, err = t.catchUp(ctx)
	} else {
		if t.opts.OnUnmet != nil {
			t.opts.OnUnmet(t.missing)
		}
		events, err = t.opts.nextEvents(ctx, t.watcher, t.since)
	}
	if err != nil {
		return false, t.opts.timeoutError(ctx, err, t.describeUnmet())
	}

	if done, err := t.applyEvents(events); done || err != nil {
		return done, err
	}
	t.lost.dropExisting(t.watcher)

	if isConfirming {
		t.judgeBatch(events)
	} else {
		t.proof = proof{}
	}
	return false, nil
}

// applyEvents evaluates the conditions after each event, because they may be met or broken only briefly.
func (t *waiter) applyEvents(events []Event) (done bool, err error) {
	mayLackMatches := false
	since := t.since
	for _, e := range events {
		if e.Kind == Denied {
			t.denial = cmp.Or[error](t.denial, &ops.Error{Op: "wait", Path: e.Path, Err: ops.ErrNoAuth})
			mayLackMatches = mayLackMatches || t.hidesMatches(e)
			continue
		}

		if e.Coalesced || e.Kind == Gap {
			t.since = time.Time{}
		}
		if e.isShortLived() && !t.opts.judgesShortLived() {
			continue // its deletion follows
		}

		t.opts.applyEvent(t.now, e)
		t.evaluate()
		if t.missing == "" && t.opts.needsOneState() && len(t.lost) == 0 {
			return true, nil
		}
	}

	hasGap := slices.ContainsFunc(events, func(e Event) bool { return e.Kind == Gap })
	if hasGap || !t.since.Equal(since) {
		t.reconnected = hasGap
	}
	if mayLackMatches {
		return false, t.denial
	}
	return false, nil
}

// hidesMatches reports whether a Denied event leaves the conditions unknown. It does not if the znode is only an
// ancestor, and a persistent watch has announced its readable descendants.
func (t *waiter) hidesMatches(e Event) bool {
	w := t.watcher
	return e.Synthetic || !w.tail.Stays() || w.selection.includes(Event{Path: e.Path})
}

// evaluate checks the conditions against the known state.
func (t *waiter) evaluate() {
	t.missing = t.opts.unmetConditions(t.now)
	switch {
	case t.missing != "":
		t.since = time.Time{}
		t.proof.objection = t.missing
	case t.since.IsZero():
		t.since = time.Now()
	}
}

// describeUnmet says why the wait has not succeeded, or returns "" if it has only lacked time.
func (t *waiter) describeUnmet() string {
	switch {
	case t.missing != "":
		return t.missing
	case t.watcher.tail == nil:
		return connectionLost
	case t.reconnected && t.opts.Stable > 0:
		return fmt.Sprintf("the conditions have held for less than %v since reconnecting", t.opts.Stable)
	}
	return t.proof.objection
}

// nextEvents waits for events. If since is not zero, it returns no later than Stable after since.
func (o WaitOptions) nextEvents(ctx context.Context, w *Watcher, since time.Time) ([]Event, error) {
	if since.IsZero() {
		return w.Next(ctx)
	}
	until, cancel := context.WithDeadline(ctx, since.Add(o.Stable))
	defer cancel()
	events, err := w.Next(until)
	if err != nil && until.Err() != nil && ctx.Err() == nil {
		return nil, nil
	}
	return events, err
}

func (o WaitOptions) timeoutError(ctx context.Context, err error, missing string) error {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) || errors.Is(err, ops.ErrNoServer) {
		return err
	}
	return o.unmetError(missing)
}

func (o WaitOptions) unmetError(missing string) error {
	if missing == "" {
		return ErrNotYet
	}
	return fmt.Errorf("%w: %s", ErrNotYet, missing)
}
