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
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/sequence"
	"github.com/zooctl/zooctl/ops/wire"
)

// DefaultMaxAdvance is the default limit on the steps that a plan spends on advancing [Counters].
const DefaultMaxAdvance = 1_000_000

// ErrCounters reports that advancing the [Counters] would exceed [ImportOptions.MaxAdvance].
var ErrCounters = errors.New("cannot preserve the counters of the source znodes, such as the next sequence number")

// counterLag describes a destination znode whose counters may be behind the source's.
type counterLag struct {
	path             string
	want             Counters
	dataBytes        int
	cost             int64
	sequenceRecorded bool // the source records the sequence counter; otherwise it is inferred from child names
	required         bool // the source records a version, or a sequence counter and sequential children, so the copy would misbehave without them
}

// collectCounters records the counter values that n requires for itself and for its parent.
func (i *importer) collectCounters(known pathIndex, n sourceNode, t task) {
	if t.keepExisting { // KeepExisting forbids the writes that raise the version; new children still need the sequence counter
		n.Version = 0
	}
	if n.Counters != (Counters{}) && t.accessible {
		i.counterLags[n.index] = &counterLag{path: n.Path, want: n.Counters, dataBytes: len(n.Data), sequenceRecorded: n.Sequence > 0, required: n.Version > 0}
	}
	if n.Path == i.root {
		return
	}
	at, _ := known.find(ops.Parent(n.Path))
	if t.action == Create {
		i.tasks[at].sequence++
	}
	if !sequence.HasSuffix(n.Path) || n.Ephemeral || !i.tasks[at].accessible {
		return
	}
	if i.counterLags[at] == nil {
		i.counterLags[at] = &counterLag{path: ops.Parent(n.Path)}
	}
	if parent := i.counterLags[at]; parent.sequenceRecorded {
		parent.required = true
	} else {
		parent.want.Sequence = max(parent.want.Sequence, sequence.NextAfterName(n.Path))
	}
}

// planCounters chooses the counters to advance: all required counters, then the cheapest optional counters
// that fit the limit. This way an idle lock with a huge sequence counter does not prevent a restore.
func (i *importer) planCounters() error {
	var needed, optional []*counterLag
	var cost int64
	for _, at := range slices.Sorted(maps.Keys(i.counterLags)) {
		l, t := i.counterLags[at], i.tasks[at]
		have := Counters{Sequence: int64(t.sequence), Version: int64(uint32(t.version))}
		l.cost = l.want.minus(have).cost(l.dataBytes)
		switch {
		case l.cost == 0:
		case l.required && i.MaxAdvance >= 0 && !i.SkipCostlyCounters:
			needed = append(needed, l)
			cost += l.cost
		default:
			optional = append(optional, l)
		}
	}
	byCost := func(a, b *counterLag) int { return cmp.Compare(a.cost, b.cost) }
	limit := max(cmp.Or(i.MaxAdvance, DefaultMaxAdvance), 0)
	if cost > limit {
		err := fmt.Errorf("%w: advancing them at the destination would take %d steps, but the limit is %d", ErrCounters, cost, limit)
		return &ops.Error{Op: "import", Path: slices.MaxFunc(needed, byCost).path, Err: err}
	}
	i.countersToAdvance = needed
	var skipped []string
	slices.SortStableFunc(optional, byCost)
	spent := cost
	for _, needed := range []bool{true, false} {
		for _, l := range optional {
			if l.required != needed {
				continue
			}
			cost += l.cost
			if spent+l.cost <= limit {
				spent += l.cost
				i.countersToAdvance = append(i.countersToAdvance, l)
			} else {
				skipped = append(skipped, l.path)
			}
		}
	}
	if len(skipped) > 0 {
		i.warn("sequence numbers may repeat at %s: --max-advance %d advances all counters", summarizePaths(skipped), cost)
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
	refusals := make([]error, len(i.countersToAdvance))
	err := await.ForEach(ctx, len(i.countersToAdvance), func(ctx context.Context, k int) error {
		err := raiseCounters(ctx, i.conn, i.countersToAdvance[k].path, i.countersToAdvance[k].want, report)
		for _, reason := range []error{ops.ErrNoAuth, ops.ErrNoNode, wire.CodeQuotaExceeded} {
			if errors.Is(err, reason) {
				refusals[k] = reason
				return nil
			}
		}
		return err
	})
	for k, l := range i.countersToAdvance {
		switch {
		case refusals[k] == nil:
		case l.required:
			reason := fmt.Errorf("cannot restore the znode's sequence counter, so sequence numbers may repeat: %w", refusals[k])
			i.failures = append(i.failures, &ops.Error{Op: "import", Path: l.path, Err: reason})
		default:
			i.warn("the counter of %s was not advanced, so sequence numbers may repeat: %v", l.path, refusals[k])
		}
	}
	return err
}
