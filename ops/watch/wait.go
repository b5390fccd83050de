package watch

import (
	"bytes"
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
	// not have held during the gap.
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
func Wait(ctx context.Context, dial Dial, opts WaitOptions) error {
	values := slices.ContainsFunc(opts.All, Condition.Valued)
	w, err := Open(ctx, dial, Options{Paths: opts.Paths, Patterns: opts.Patterns, Values: values, HidePlaceholders: true, OnMessage: opts.OnMessage})
	if err != nil {
		return opts.timeoutError(ctx, err, "")
	}
	defer w.Close()
	return waitOn(ctx, w, opts)
}

func waitOn(ctx context.Context, w *Watcher, opts WaitOptions) error {
	now, err := opts.initialState(w)
	if err != nil {
		return err
	}

	lost := lostZnodes{}
	w.onDataLoss = func() { lost.addRelevant(w, opts) }

	var since time.Time // when the conditions became true; zero while they are false
	evaluate := func(broken bool) string {
		missing := opts.unmetConditions(now)
		switch {
		case missing != "":
			since = time.Time{}
		case broken || since.IsZero():
			since = time.Now()
		}
		return missing
	}

	for missing := evaluate(false); ; {
		if !since.IsZero() && time.Since(since) >= opts.Stable {
			if err := lost.check(w); err == nil || !lost.isReturning(ctx, w) {
				return err
			}
			since = time.Time{} // decide again after its event
		}
		if opts.Once {
			return opts.unmetError(missing)
		}
		if opts.OnUnmet != nil {
			opts.OnUnmet(missing)
		}

		events, err := opts.nextEvents(ctx, w, since)
		if err != nil {
			return opts.timeoutError(ctx, err, missing)
		}

		// Check every event, because a condition may be fulfilled only briefly.
		for _, e := range events {
			if err := opts.applyEvent(now, e); err != nil {
				return err
			}
			missing = evaluate(e.Coalesced || e.Kind == Gap)
			if missing == "" && opts.Stable == 0 && len(lost) == 0 {
				return nil
			}
		}
		lost.dropExisting(w)
	}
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

// waitState is the last known state of the znodes that Wait observes.
type waitState struct {
	paths    map[string]*Znode // nil if the znode does not exist
	patterns []*patternState
}

func (o WaitOptions) initialState(w *Watcher) (*waitState, error) {
	now := &waitState{paths: make(map[string]*Znode)}
	for _, p := range o.Paths {
		now.paths[p] = nil
	}
	for _, text := range o.Patterns {
		now.patterns = append(now.patterns, newPatternState(text))
	}

	for path := range w.Denied() {
		if w.selection.includes(Event{Kind: Denied, Path: path}) { // it may hide a match
			return nil, &ops.Error{Op: "wait", Path: path, Err: ops.ErrNoAuth}
		}
	}

	for z := range w.All() {
		o.update(now, z.Path, &z)
	}
	return now, nil
}

func (o WaitOptions) update(now *waitState, path string, z *Znode) {
	if _, wanted := now.paths[path]; wanted {
		now.paths[path] = z
	}
	for _, p := range now.patterns {
		p.update(path, z, o.All)
	}
}

// applyEvent updates the known state of the znodes with an event.
func (o WaitOptions) applyEvent(now *waitState, e Event) error {
	switch e.Kind {
	case Gap:
	case Denied:
		return &ops.Error{Op: "wait", Path: e.Path, Err: ops.ErrNoAuth}
	case Deleted:
		o.update(now, e.Path, nil)
	default:
		o.update(now, e.Path, &Znode{e.Path, e.Stat, e.Data})
	}
	return nil
}

// unmetConditions describes the first unmet condition, or returns "" if all hold.
func (o WaitOptions) unmetConditions(now *waitState) string {
	for _, p := range now.patterns {
		if missing := p.describeUnmet(o.Gone); missing != "" {
			return missing
		}
	}

	for _, p := range o.Paths {
		z := now.paths[p]
		switch {
		case o.Gone && z != nil:
			return p + " still exists"
		case o.Gone:
			continue
		case z == nil:
			return p + " does not exist"
		}
		for _, c := range o.All {
			if !c.holds(*z, "") {
				return c.describeFailure(*z)
			}
		}
	}
	return ""
}

// describeFailure says that z does not satisfy the condition. If a final newline is the only cause, it says that too,
// because the newline is invisible on a terminal.
func (c Condition) describeFailure(z Znode) string {
	text := fmt.Sprintf("%s does not satisfy '%s'", z.Path, c)
	if !c.Valued() {
		return text
	}

	trimmed := z
	trimmed.Data = trimFinalNewline(z.Data)
	switch {
	case len(trimmed.Data) < len(z.Data) && c.holds(trimmed, ""):
		return text + ": the value has an extra final newline"
	case c.op == "=" && bytes.Equal(trimFinalNewline([]byte(c.operand)), z.Data):
		return text + ": the value lacks the final newline"
	}
	return text
}

// trimFinalNewline removes one LF or CRLF from the end of data.
func trimFinalNewline(data []byte) []byte {
	line, found := bytes.CutSuffix(data, []byte("\n"))
	if !found {
		return data
	}
	return bytes.TrimSuffix(line, []byte("\r"))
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
