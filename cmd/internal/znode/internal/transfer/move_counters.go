package transfer

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const moveWithCounters hints.Hint = "run `zooctl mv {from} {to} --max-advance {needed}` to keep all counters; " +
	"to skip the costly ones, run `zooctl cp {from} {to} --max-advance {limit}` and then `zooctl {removeSource}`"

// maxAtomicSteps is the number of counter steps that [backup.Move.AtOnce] takes regardless of the limit.
const maxAtomicSteps = 1000

// runWithCounters runs the plan of a move, unless a counter would be lost with the source.
func (m *move) runWithCounters(ctx context.Context, target *ops.Conn, plan *mutation.Plan) error {
	lost := &plan.LostCounters
	if err := m.ignoreEmptiedParents(ctx, target, lost); err != nil {
		return err
	}

	var refusal error
	if err := lost.SkippedError(); err != nil {
		hint := moveWithCounters.With(m.from.Arg, m.to.Arg, lost.Needed, cmp.Or(m.opts.MaxAdvance, backup.DefaultMaxAdvance), rmCommand(m.from))
		refusal = m.from.Fail(m.from.Path, fmt.Errorf("nothing was changed: after the move, %w", err), hint)
		if lost.Needed > maxAtomicSteps || m.from.Ensemble != m.to.Ensemble {
			return refusal
		}
	}

	return m.gate.Move(m.source, plan, mutation.MoveSteps{
		Copying: func(ctx context.Context) error {
			if refusal != nil {
				return refusal
			}
			return m.recordStart(ctx, target.Identities())
		},
		Copied: func() error {
			if err := m.ignoreEmptiedParents(ctx, target, lost); err != nil {
				return err
			}
			if warning := lost.RefusedWarning(); warning != "" {
				return m.from.Fail(m.from.Path, errtext.New(backup.ErrCounters, "the source was not deleted: %s", warning), "if the numbers may repeat, add --max-advance 0 to finish the move")
			}
			return m.markCopied()
		},
	})
}

// ignoreEmptiedParents removes from lost the znodes whose copies have children, none of them sequential. The
// source records their counters only because an interrupted move has deleted those children.
func (m *move) ignoreEmptiedParents(ctx context.Context, target *ops.Conn, lost *mutation.LostCounters) (err error) {
	if !m.resumed {
		return nil
	}
	emptied := func(path string) bool {
		found, readErr := target.ReadAll(ctx, []string{path}, ops.Want{Stat: true, Children: true})
		err = cmp.Or(err, readErr)
		return readErr == nil && len(found[0].Children) > 0 && backup.CountersOf(path, found[0]).Sequence == 0
	}
	lost.Skipped = slices.DeleteFunc(lost.Skipped, emptied)
	lost.Refused = slices.DeleteFunc(lost.Refused, func(e *ops.Error) bool { return emptied(e.Path) })
	return err
}
