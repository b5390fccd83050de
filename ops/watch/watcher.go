package watch

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/callback"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// Dial opens a session for a Watcher, which closes it. It must use only servers that have applied the
// transaction seen: see [ops.Config].
type Dial func(ctx context.Context, seen int64) (*ops.Conn, error)

// Options configure a Watcher.
type Options struct {
	Paths     []string // they may not exist yet
	Recursive bool     // the whole subtrees; otherwise the znodes with the names of their children
	Values    bool     // the mirror and the events include values
	Initial   bool     // existing znodes are reported as created
	State     *State   // of an earlier Watcher: the first events are the changes since then
	// Pause is the time for which changes are collected before they are reported.
	Pause time.Duration
	// Settle collects changes until there has been none for this time. Pause, if set, is then the longest wait.
	Settle time.Duration

	// Patterns are watched like Paths, with all znodes that match them now or later. See [ops.Conn.Glob].
	Patterns []string
	// Ignore has patterns for subtrees whose events are left out.
	Ignore []string
	// Children adds events of that kind to a recursive watch.
	Children bool
	// HideKeepers is as in [ops.ScanOptions]. It has no effect if a path or pattern names the keepers.
	HideKeepers bool

	// OnMessage, if set, gets a line for the user when no server is reachable, and when one is again. The goroutine
	// that calls Next calls it.
	OnMessage func(line string)
	// Deprecated: use OnMessage.
	Tell func(line string)
}

// Watcher follows znodes. Only one goroutine may use it. It works only during calls of Next.
type Watcher struct {
	dial                Dial
	opts                Options
	sessions            session.Loop[*ops.Conn]
	conn                *ops.Conn // the current one of sessions
	tail                *ops.Tail // nil if the watch must be set again
	nodes               map[string]*node
	reportedUpTo        ops.Mark     // every change up to here has been reported, or is in a gap
	readUpTo            int64        // nodes may show changes up to this zxid, which can be later
	known               bool         // nodes is the state at reportedUpTo
	batch               []ops.Notice // taken, but not processed yet
	next                ops.Mark     // the new value of reportedUpTo after they are processed
	deferred            []ops.Notice // those that must wait for later ones
	first               []Event      // for the first call of Next
	existing            []string     // the znodes that Options.Initial has yet to report, oldest first
	opened              bool         // Open has returned
	selection           selection
	settling            settling
	limits              Limits // of Follow
	looks               pollSchedule
	reportedUnreachable bool // the user was told that no server is reachable

	closeTail context.CancelFunc
}

// Open opens a session, sets the watch and reads the znodes. It fails if no server is reachable, or if a path
// may not be read.
func Open(ctx context.Context, dial Dial, opts Options) (*Watcher, error) {
	opts.OnMessage = callback.Or(opts.OnMessage, opts.Tell)
	selection, err := newSelection(&opts)
	if err != nil {
		return nil, err
	}
	w := &Watcher{dial: dial, opts: opts, selection: selection, nodes: make(map[string]*node)}
	w.sessions.Dial, w.sessions.OnChange, w.sessions.HoldsNothing = w.dialCurrent, w.sessionChanged, true
	if opts.Recursive {
		w.opts.Paths = outermost(opts.Paths)
	}
	if opts.State != nil {
		if err := w.restore(opts.State); err != nil {
			return nil, err
		}
	}
	for {
		events, err := w.resume(ctx)
		if err == nil {
			w.first, w.opened = concat(w.first, w.selected(events)), true
			return w, nil
		}
		if !errors.Is(err, ops.ErrMissed) {
			w.Close()
			return nil, err
		}
	}
}

// concat appends newer to older. It copies nothing if older is empty: there may be an event for each znode.
func concat(older, newer []Event) []Event {
	if len(older) == 0 {
		return newer
	}
	return append(older, newer...)
}

// outermost removes the paths that are below another one.
func outermost(paths []string) []string {
	var tops []string
	for _, p := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		if !slices.ContainsFunc(tops, func(top string) bool { return zpath.Within(p, top) }) {
			tops = append(tops, p)
		}
	}
	return tops
}

// Close ends the session.
func (w *Watcher) Close() {
	w.sessions.Close()
	w.conn, w.tail = nil, nil
}

// Next waits for changes and returns at least one event. Events of one znode are in order. A znode is created
// after its parent, and deleted before it. Next fails only if ctx ends, after which it may be called again, or
// if the servers refuse an identity.
func (w *Watcher) Next(ctx context.Context) ([]Event, error) {
	w.addInitialEvents()
	if events := w.first; len(events) > 0 {
		w.first = nil
		return events, nil
	}
	for {
		if len(w.settling.events) > 0 && w.awaitQuiet(ctx) {
			return w.releaseHeld(), nil
		}
		events, err := w.step(ctx)
		switch events = w.selected(events); {
		case err == nil && len(events) > 0 && w.opts.Settle > 0 && !slices.ContainsFunc(events, w.limits.isFulfilledBy):
			w.hold(events)
		case err == nil && len(events) > 0:
			return concat(w.releaseHeld(), events), nil
		case err == nil:
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case !w.needsReconnect(err):
			return nil, err
		}
	}
}

// step performs one step of the work.
func (w *Watcher) step(ctx context.Context) ([]Event, error) {
	if w.tail == nil {
		return w.resume(ctx)
	}
	if w.batch == nil {
		notices, seen, err := w.awaitNotices(ctx)
		if seen.Zxid > 0 && w.deferred == nil && errors.Is(err, ops.ErrMissed) {
			w.reportedUpTo = seen
		}
		if err != nil {
			return nil, err
		}
		notices = slices.DeleteFunc(notices, func(n ops.Notice) bool { return !w.selection.tracks(n.Path) })
		w.batch, w.next = merged(w.deferred, notices), seen
	}
	events, err := w.apply(ctx)
	if err != nil {
		return nil, err
	}
	w.batch = nil
	if w.deferred == nil {
		w.reportedUpTo = w.next
	}
	return events, nil
}

// merged returns notices, merged with older ones.
func merged(older, notices []ops.Notice) []ops.Notice {
	if len(older) == 0 {
		return notices
	}
	at := make(map[string]int, len(notices))
	for i, n := range notices {
		at[n.Path] = i
	}
	for _, o := range older {
		i, ok := at[o.Path]
		if !ok {
			notices = append(notices, o)
			continue
		}
		n := &notices[i]
		n.Created = n.Created + o.Created
		n.Changed = n.Changed + o.Changed
		n.Deleted = n.Deleted + o.Deleted
		n.Children = n.Children + o.Children
	}
	return notices
}
