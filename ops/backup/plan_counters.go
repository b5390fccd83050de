package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// DefaultMaxAdvance is the default limit on the steps that a plan spends on advancing [Counters].
const DefaultMaxAdvance = 1_000_000

// ErrCounters reports that advancing the [Counters] would exceed [ImportOptions.MaxAdvance].
var ErrCounters = errors.New("cannot preserve the counters of the source znodes, such as the next sequence number")

// CounterReport describes the cost of advancing [Counters], and lists the znodes whose recorded counters stay
// too low. A low counter is harmless for an idle lock, but an ID generator looks the same.
type CounterReport struct {
	Steps   int64        // the steps that the plan spends
	Needed  int64        // the MaxAdvance with which nothing is skipped
	Skipped []string     // znodes whose counters do not fit MaxAdvance
	Refused ops.Failures // znodes whose counters the servers refused to advance
	New     []string     // the znodes in Skipped and Refused that the import creates

	// Fatal means that the import should fail once it has written the znodes, because a new znode loses its counter.
	// That is never so if the caller has set MaxAdvance or SkipCostlyCounters.
	Fatal bool
}

func (r *CounterReport) noteIfNew(l *counterLag) {
	if l.isNew {
		r.New = append(r.New, l.path)
	}
}

// reportCounters decides whether r is fatal, and passes it to OnCounters. Without that callback, it keeps a fatal
// loss for [importer.checkLostCounters].
func (i *importer) reportCounters(r CounterReport) {
	lost := r.New
	if i.RequireCounters && len(r.Skipped) > 0 {
		lost = r.Skipped
	}
	r.Fatal = len(lost) > 0 && i.MaxAdvance == 0 && !i.SkipCostlyCounters

	if i.OnCounters != nil {
		i.OnCounters(r)
	} else if r.Fatal {
		i.lostCounters = append(i.lostCounters, lost...)
	}
}

// checkLostCounters fails if the import has written its znodes with a fatal loss of counters.
func (i *importer) checkLostCounters() error {
	if len(i.lostCounters) == 0 {
		return nil
	}
	return errtext.New(ErrCounters, "the znodes are written, but sequence numbers may repeat at %s: "+
		"raise ImportOptions.MaxAdvance, or make it negative if you do not need the counters", zpath.Summarize(i.lostCounters))
}

// counterLag describes a destination znode whose counters may be behind the source's.
type counterLag struct {
	path             string
	want             Counters
	dataBytes        int
	cost             int64
	sequenceRecorded bool // the source records the sequence counter; otherwise it is inferred from child names

	// required is set if the source records a version, or a sequence counter and sequential children. The copy would
	// misbehave without those counters.
	required bool

	isNew         bool // the import creates the znode
	hasChildren   bool // in the source
	isParent      bool // at the destination, where it may have ephemeral children that the source omits
	hasSequential bool // the source has sequential children that are numbered by the recorded counter
	mayBeCleared  bool // the znode exists already, and is not null in the source

	sequenceRefusal, versionRefusal error // why the servers did not advance each counter

	unused          bool // see [recipelayout.IsCounterUnused]
	temporaryAccess bool // the session may lose access to the znode when the import sets the final ACL
}

// The kinds of counters, in the order in which they get a share of MaxAdvance.
const (
	requiredCounter = iota
	recordedCounter
	inferredCounter
	unusedCounter
)

func (l *counterLag) kind() int {
	switch {
	case l.required:
		return requiredCounter
	case l.unused:
		return unusedCounter
	case l.sequenceRecorded:
		return recordedCounter
	}
	return inferredCounter
}

// collectCounters records the counter values that n requires for itself and for its parent.
func (i *importer) collectCounters(known pathIndex, n sourceNode, t task) {
	// Raising the version would rewrite the data. The sequence counter is kept, because new children still need it.
	if t.keepExisting || t.action == Unread {
		n.Version = 0
	}
	if n.Counters != (Counters{}) && (t.accessible || t.action == Unread) {
		i.counterLags[n.index] = &counterLag{
			path:             n.Path,
			want:             n.Counters,
			dataBytes:        len(n.Data),
			sequenceRecorded: n.Sequence > 0,
			required:         n.Version > 0,
			isNew:            t.action == Create,
			isParent:         t.isParent,
			mayBeCleared:     t.action != Create && !n.Null,
			temporaryAccess:  i.hasTemporaryACL(n.Node, t),
		}
	}

	if n.Path == i.root {
		return
	}
	at, _ := known.find(ops.Parent(n.Path))
	if t.action == Create {
		i.tasks[at].sequence++
	}
	if parent := i.counterLags[at]; parent != nil {
		parent.hasChildren = true
	}

	// A placeholder's name ends in digits, but does not come from the counter.
	isSequential := sequence.HasSuffix(n.Path) && !recipelayout.IsPlaceholder(n.Path)
	if !isSequential || n.Ephemeral || !i.tasks[at].accessible {
		return
	}

	if i.counterLags[at] == nil {
		i.counterLags[at] = &counterLag{path: ops.Parent(n.Path)}
	}
	if parent := i.counterLags[at]; parent.sequenceRecorded {
		parent.required = true
		parent.hasSequential = true
	} else {
		parent.want.Sequence = max(parent.want.Sequence, sequence.NextAfterName(n.Path))
	}
}

// laggingCounters returns the counters that are behind, sorted by kind and then by cost.
func (i *importer) laggingCounters(known pathIndex) (lags []*counterLag) {
	skippedEarlier := i.skippedCountersEarlier()
	for _, at := range slices.Sorted(maps.Keys(i.counterLags)) {
		l, t := i.counterLags[at], i.tasks[at]
		if t.action == Unread && !skippedEarlier {
			continue
		}

		if recipelayout.HasNoCounters(l.path, known.contains) {
			l.want.Version = 0
			l.required = false
		}

		have := Counters{Sequence: int64(t.sequence), Version: int64(uint32(t.version))}
		l.cost = l.want.minus(have).cost(l.dataBytes)
		if l.cost > 0 {
			l.unused = recipelayout.IsCounterUnused(l.path, known.contains)
			lags = append(lags, l)
		}
	}

	slices.SortStableFunc(lags, func(a, b *counterLag) int { return cmp.Or(a.kind()-b.kind(), cmp.Compare(a.cost, b.cost)) })
	return lags
}

// planCounters chooses the counters to advance: all required counters, then the other counters that fit the
// limit. This way an idle lock with a huge sequence counter does not prevent a restore.
func (i *importer) planCounters(known pathIndex) error {
	limit := max(cmp.Or(i.MaxAdvance, DefaultMaxAdvance), 0)
	var report CounterReport
	var inferred []string
	var costliestRequired string

	for _, l := range i.laggingCounters(known) {
		if l.kind() != unusedCounter {
			report.Needed += l.cost
		}
		switch {
		case report.Steps+l.cost <= limit:
			report.Steps += l.cost
			i.countersToAdvance = append(i.countersToAdvance, l)
		case l.required && i.MaxAdvance >= 0 && !i.SkipCostlyCounters:
			costliestRequired = l.path
		case l.kind() == inferredCounter:
			inferred = append(inferred, l.path)
		case l.kind() != unusedCounter:
			report.Skipped = append(report.Skipped, l.path)
			report.noteIfNew(l)
			i.earlierImport.skipsCounters = i.earlierImport.skipsCounters || l.temporaryAccess
		}
	}

	if costliestRequired != "" {
		i.countersToAdvance = nil
		err := fmt.Errorf("%w: advancing them at the destination would take %d steps, but the limit is %d", ErrCounters, report.Needed, limit)
		return &ops.Error{Op: "import", Path: costliestRequired, Err: err}
	}

	i.reportCounters(report)
	unreported := inferred
	if i.OnCounters == nil {
		unreported = slices.Concat(report.Skipped, inferred)
	}
	if len(unreported) > 0 {
		i.warn("sequence numbers may repeat at %s: --max-advance %d advances all counters", zpath.Summarize(unreported), report.Needed)
	}
	return nil
}

// advanceCounters raises the counters that planCounters selected. It must run after all znodes exist and
// before their final ACLs, which may deny access, are set.
func (i *importer) advanceCounters(ctx context.Context) error {
	var mu sync.Mutex
	var done int64
	report := func(steps int64) {
		mu.Lock()
		defer mu.Unlock()
		done += steps
		i.Progress.report("advanced", int(done))
	}

	raise := func(ctx context.Context, path string, want Counters, refusal *error) error {
		if want == (Counters{}) {
			return nil
		}

		err := raiseCounters(ctx, i.conn, path, want, report)
		for _, reason := range []error{ops.ErrNoAuth, ops.ErrNoNode, wire.CodeQuotaExceeded} {
			if errors.Is(err, reason) {
				*refusal = reason
				return nil
			}
		}
		return err
	}

	// Versions come last, because on ClickHouse Keeper a write to a child looks like a step of its parent's sequence
	// counter. A znode without children is the exception. If it is a queue's item, a sequence counter that is ahead of
	// its version counts as failed attempts.
	lags := i.countersToAdvance
	isVersionedLeaf := func(l *counterLag) bool { return !l.hasChildren && l.want.Version > 0 }
	raiseSequence := func(ctx context.Context, l *counterLag) error {
		return raise(ctx, l.path, Counters{Sequence: l.want.Sequence}, &l.sequenceRefusal)
	}

	err := await.ForEach(ctx, len(lags), func(ctx context.Context, k int) error {
		if isVersionedLeaf(lags[k]) {
			return nil
		}
		return raiseSequence(ctx, lags[k])
	})
	if err == nil {
		err = await.ForEach(ctx, len(lags), func(ctx context.Context, k int) error {
			l := lags[k]
			if err := raise(ctx, l.path, Counters{Version: l.want.Version}, &l.versionRefusal); err != nil || !isVersionedLeaf(l) {
				return err
			}
			return raiseSequence(ctx, l)
		})
	}

	i.reportRefusedCounters()
	return err
}

// reportRefusedCounters records a failure for each required counter that the servers did not advance, and warns of
// the others.
func (i *importer) reportRefusedCounters() {
	var report CounterReport
	for _, l := range i.countersToAdvance {
		refusal, required := cmp.Or(l.versionRefusal, l.sequenceRefusal), l.required

		// An export from ClickHouse Keeper has the version of every empty parent. Few of those are counters, and a
		// user who updates the children often may not write the parent. A move is not exempt, because it would
		// delete the only copy of the number.
		if l.mayBeCleared && (l.hasChildren || l.isParent) && !i.isMove {
			if l.versionRefusal != nil {
				i.warn("the version of %s was not advanced, so numbers may repeat if it is a counter: %v", l.path, l.versionRefusal)
			}
			refusal = l.sequenceRefusal
			required = required && l.hasSequential
		}
		if refusal == nil || l.kind() == unusedCounter {
			continue
		}

		counter := "version"
		if l.sequenceRefusal != nil {
			counter = "sequence counter"
		}
		reason := fmt.Errorf("cannot restore the znode's %s, so sequence numbers may repeat: %w", counter, refusal)
		failure := &ops.Error{Op: "import", Path: l.path, Err: reason}
		if required {
			failure.Err = fmt.Errorf("%w; if you do not need the counters, pass --max-advance 0", reason)
			i.failures = append(i.failures, failure)
			continue
		}

		if l.sequenceRecorded {
			report.Refused = append(report.Refused, failure)
			report.noteIfNew(l)
		}
		if !l.sequenceRecorded || i.OnCounters == nil {
			i.warn("the counter of %s was not advanced, so sequence numbers may repeat: %v", l.path, refusal)
		}
	}

	if len(report.Refused) > 0 {
		i.reportCounters(report)
	}
}
