package watch

import (
	"context"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// Events show each znode's own history, but not which states of different znodes existed together. A batch lists its
// deletions first, a transaction can be split over batches, and the reads of a batch take time. If a job is renamed,
// the events pass through a state without any job.
//
// The conditions are therefore proven only if they hold at the end of a batch, and one of the following is true:
//
//   - No notice is pending, so the cache equals the servers' tree.
//   - They also hold after each event of the next batch, and that batch has missed no state. They then held at the
//     moment when its notices were taken.
//   - They also hold after each event of maxDoubtfulBatches batches. Znodes that are written several times in every
//     round trip allow no better proof, and must not make the wait starve.
const maxDoubtfulBatches = 5

// connectionLost is the reason why a wait without a connection does not succeed.
const connectionLost = "the connection was lost before the conditions could be confirmed"

// proof is the evidence from the batches that have followed the one after which the conditions first held.
type proof struct {
	isComplete bool
	doubtful   int // consecutive batches that agree with the conditions, but may have missed a state

	objection  string // how the latest batch has contradicted the conditions, if it has
	hasSkipped bool   // the latest batch has left a znode out of the cache
}

func (p *proof) beginBatch() { *p = proof{doubtful: p.doubtful} }

// needsOneState reports whether any state of a single znode can prove the conditions.
func (o WaitOptions) needsOneState() bool {
	if o.Stable > 0 || len(o.Paths)+len(o.Patterns) != 1 {
		return false
	}
	return len(o.Paths) == 1 || (!o.Gone && len(o.All) == 0)
}

// judgesShortLived reports whether the conditions apply to a znode that was gone before it could be read. Its value
// cannot prove them. Nor may it refute them, or a stream of such matches would make the wait starve.
func (o WaitOptions) judgesShortLived() bool {
	needsValue := slices.ContainsFunc(o.All, func(c Condition) bool { return c.Valued() || c.field == "size" })
	return len(o.All) == 0 || (o.needsOneState() && !needsValue)
}

// isProven reports whether the conditions, which hold for the known state, have also held on the servers.
func (t *waiter) isProven() bool {
	return t.opts.needsOneState() || t.proof.isComplete || !t.watcher.isBehind()
}

// isBehind reports whether the Watcher has changes to process, or has lost its connection.
func (w *Watcher) isBehind() bool { return w.tail == nil || w.batch != nil || w.tail.HasNotices() }

// catchUp processes one batch of a Watcher that is behind. Unlike Next, it may return no events.
func (t *waiter) catchUp(ctx context.Context) ([]Event, error) {
	w := t.watcher

	// A poll would leave the notices unread, and a batch that was interrupted or follows a reconnect is no witness of
	// the time since the last one.
	w.polls.next = laterOf(w.polls.next, time.Now().Add(minPollInterval))
	if w.tail == nil || w.batch != nil {
		t.proof.objection = "the znodes were still being read"
	}

	events, err := w.step(ctx)
	switch {
	case err == nil:
		return w.filterEvents(events), nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case !w.needsReconnect(err):
		return nil, err
	}

	t.proof.objection = connectionLost
	return nil, nil
}

// judgeBatch adds a batch from catchUp to the proof.
func (t *waiter) judgeBatch(events []Event) {
	p := &t.proof
	if p.objection != "" {
		p.doubtful = 0
		return
	}

	// With one-time watches, a match can come and go between two listings. A Children event has only the last count.
	mayLackMatches := len(t.opts.Patterns) > 0 && !t.watcher.tail.Stays()
	mayLackStates := p.hasSkipped || slices.ContainsFunc(events, func(e Event) bool { return e.Coalesced || e.Kind == Children })
	if mayLackMatches || (mayLackStates && len(t.opts.All) > 0) {
		p.doubtful++
		p.isComplete = p.doubtful >= maxDoubtfulBatches
		return
	}
	p.isComplete = true
}

// considerSkipped accounts for a znode that may have existed although it is not in the cache. A job that is renamed
// faster than it can be read never enters the cache, but is never gone either.
func (t *waiter) considerSkipped(path string) {
	t.proof.hasSkipped = true

	objection := t.objectionToExistence(path)
	if objection == "" {
		return
	}

	t.proof.objection = objection
	if !t.since.IsZero() {
		t.since = time.Now()
		t.reconnected = false
	}
}

// objectionToExistence describes the condition that a znode at path would break whatever its value is, or returns "".
func (t *waiter) objectionToExistence(path string) string {
	w := t.watcher
	if t.opts.Gone && w.selection.includes(Event{Path: path}) {
		return path + " still exists"
	}

	// Only a watch with patterns takes the number of children from the cache.
	parent, exists := w.Get(ops.Parent(path))
	isCounted := exists && w.opts.Recursive && !w.selection.ignores(path) && w.selection.includes(Event{Path: parent.Path})
	if !isCounted {
		return ""
	}

	parent.Stat.NumChildren++
	for _, c := range t.opts.All {
		if c.field == "children" && !c.holds(parent, "") {
			return c.describeFailure(parent)
		}
	}
	return ""
}
