package watch

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// Dial opens a session for a Watcher, which takes ownership of it. Dial must pass seen as [ops.Config.Seen],
// so that only servers that have applied this zxid are used.
//
// Dial must open a new session for each call. The Watcher closes the Conn, so returning one that the program
// also uses would release the program's locks. Most programs use [Dialer].
type Dial func(ctx context.Context, seen int64) (*ops.Conn, error)

// Dialer returns a [Dial] that opens each session with cfg.
func Dialer(cfg ops.Config) Dial {
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		cfg := cfg // the Dial may be called concurrently
		cfg.Seen = seen
		return ops.Dial(ctx, cfg)
	}
}

// Options configure a Watcher.
type Options struct {
	Paths     []string // znodes to watch; they need not exist yet
	Recursive bool     // watch whole subtrees, instead of only the znodes and their child lists
	Values    bool     // include values in the cache and in events
	Initial   bool     // existing znodes are reported as created
	State     *State   // resume from this checkpoint; the first events are the changes since then
	// Pause is the time for which changes are collected before they are reported.
	Pause time.Duration
	// Settle debounces events: they are held until there has been no change for this long. Pause, if set, is
	// then the maximum delay.
	Settle time.Duration
	// NoRotation makes a watch of more than 20 znodes poll only Paths and the znodes that are known to be
	// unreadable. If another znode becomes unreadable, its changes may be missed until the next reconnect.
	NoRotation bool

	// Patterns are globs. Every znode that matches now or later is watched like those in Paths. See
	// [ops.Conn.Glob].
	Patterns []string
	// Ignore lists globs for subtrees whose events are dropped.
	Ignore []string
	// Children enables [Children] events for a recursive watch.
	Children bool
	// HidePlaceholders hides placeholder znodes, as in [ops.ScanOptions], unless a path or pattern names them
	// explicitly.
	HidePlaceholders bool
	// OnEmpty, if set, is called when a full read finds that a path is missing, or has neither a value nor
	// children. A full read happens at the start and after each reconnect. dataLost is true if the servers are
	// known to have lost data since the previous one. If OnEmpty fails, the read is discarded;
	// [ops.ErrMissed] makes the Watcher read again.
	OnEmpty func(ctx context.Context, c *ops.Conn, dataLost bool) error
	// AwaitRestore, if set, is called after a data loss, unless OnEmpty has already waited and returned
	// [ops.ErrMissed]. It is also called after either function was interrupted. The Watcher then reads again, because
	// it may have found only part of a restore.
	AwaitRestore func(ctx context.Context, c *ops.Conn)
	// EarlierPzxid, if set, is a Pzxid that an earlier process has seen at the only path on the same servers. It lets
	// Open detect a data loss, and call AwaitRestore.
	EarlierPzxid int64
	// OnList, if set, is called whenever a watch that is not recursive has listed the children of one of Paths. It
	// lets the caller read a few of them on the Watcher's session. An error is handled like one from OnEmpty.
	OnList func(ctx context.Context, c *ops.Conn, parent ops.Stat, children []string) error

	// OnMessage, if set, receives a message for the user when the servers become unreachable and when they
	// recover. It runs on the goroutine that calls Next.
	OnMessage func(line string)
}

// Watcher tracks changes to znodes. It makes progress only during calls to Next, and is not safe for
// concurrent use.
type Watcher struct {
	dial          Dial
	opts          Options
	sessions      session.Loop[*ops.Conn]
	conn          *ops.Conn // the current session
	tail          *ops.Tail // delivers watch notifications; nil if the watch must be set again
	nodes         map[string]*cacheEntry
	denied        map[string]bool  // the cached znodes whose last read was denied
	miscounted    map[string]int32 // reported numbers of children that differ from the cache; see recordCounts
	reportedUpTo  ops.Mark         // every change up to here has been reported, or is covered by a Gap event
	readUpTo      int64            // nodes may reflect changes up to this zxid, which can be after reportedUpTo
	loaded        bool             // nodes has been loaded and reflects reportedUpTo
	batch         []ops.Notice     // taken from tail but not yet processed
	batchUpTo     ops.Mark         // becomes reportedUpTo once batch is processed
	deferred      []ops.Notice     // postponed to the next batch; see mustDefer
	queued        []Event          // returned by the next call to Next
	initialPaths  []string         // the znodes that Options.Initial has yet to report, oldest first
	opened        bool             // Open has returned
	selection     selection
	debounce      debouncer
	limits        Limits // set by Follow
	polls         pollSchedule
	calledOnEmpty bool
	dataLost      bool              // the servers have lost data since the last full read
	awaitsRestore bool              // Options.AwaitRestore is due
	onDataLoss    func()            // if set, called while the cache still has the state from before the loss
	onSkip        func(path string) // if set, called for a znode that may have existed during a batch, but was not cached

	closeTail context.CancelFunc
}

// Open opens a session, sets the watch and reads the znodes. It fails if no server is reachable, or if a path
// may not be read.
func Open(ctx context.Context, dial Dial, opts Options) (*Watcher, error) {
	selection, err := newSelection(&opts)
	if err != nil {
		return nil, err
	}

	w := &Watcher{dial: dial, opts: opts, selection: selection}
	w.nodes = make(map[string]*cacheEntry)
	w.denied = make(map[string]bool)
	w.miscounted = make(map[string]int32)
	w.sessions.Dial = w.dialUpToDate
	w.sessions.OnChange = w.sessionChanged
	w.sessions.HoldsNothing = true
	if opts.Recursive {
		w.opts.Paths = zpath.Outermost(opts.Paths)
	}
	if opts.State != nil {
		if err := w.restore(opts.State); err != nil {
			return nil, err
		}
	}

	for {
		events, err := w.resume(ctx)
		if err == nil {
			w.queued, w.opened = concat(w.queued, w.filterEvents(events)), true
			return w, nil
		}

		// OnEmpty may wait for a long time, so it must survive outages.
		if !errors.Is(err, ops.ErrMissed) && (!w.calledOnEmpty || !w.needsReconnect(err)) {
			w.Close()
			return nil, err
		}
	}
}

// concat appends newer to older. It avoids the copy if older is empty, since newer may hold an event for
// every znode.
func concat(older, newer []Event) []Event {
	if len(older) == 0 {
		return newer
	}
	return append(older, newer...)
}

// Close closes the Watcher's session.
func (w *Watcher) Close() {
	w.sessions.Close()
	w.conn, w.tail = nil, nil
}

// Next waits for changes and returns at least one event. The events for each znode are in order. A znode's
// creation is reported after its parent's, and its deletion before its parent's, apart from the limits in the
// package comment.
//
// Next recovers from lost connections and sessions. It fails after a permanent error, such as rejected
// credentials, or when ctx is done. In the latter case, it may be called again.
func (w *Watcher) Next(ctx context.Context) ([]Event, error) {
	w.addInitialEvents()
	if events := w.queued; len(events) > 0 {
		w.queued = nil
		return events, nil
	}

	for {
		if len(w.debounce.events) > 0 && w.awaitQuiet(ctx) {
			return w.releaseHeld(), nil
		}

		events, err := w.step(ctx)
		events = w.filterEvents(events)
		switch {
		case err == nil && len(events) > 0 && w.opts.Settle > 0 && !slices.ContainsFunc(events, w.limits.matchesUntil):
			w.holdEvents(events)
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

// step restores the watch if it was lost, and otherwise processes one batch of notices.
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
		w.batch, w.batchUpTo = mergeNotices(w.deferred, notices), seen
	}

	events, err := w.processBatch(ctx)
	if err != nil {
		return nil, err
	}

	w.batch = nil
	if w.deferred == nil {
		w.reportedUpTo = w.batchUpTo
	}
	return events, nil
}

// mergeNotices adds older to notices, summing the counts for equal paths.
func mergeNotices(older, notices []ops.Notice) []ops.Notice {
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
