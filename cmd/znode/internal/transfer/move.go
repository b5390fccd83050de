package transfer

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

const (
	copyLocal  hints.Hint = "`zooctl cp {from} {to}` copies files and folders"
	finishMove hints.Hint = "the move is unfinished: `zooctl mv {arguments}` finishes it"
)

// move is one run of a move.
type move struct {
	from, to location.Side
	opts     backup.ImportOptions
	gate     *mutation.Gate // of the source
	source   *backup.Move

	record  *moveRecord
	earlier moveRecord // as the earlier runs have left it
	resumed bool       // there is such a run
	begun   bool       // this run may have written
}

// Move copies a subtree and deletes it, if possible at once. It returns the number of znodes. If it stops halfway, the
// same call finishes the move, also after clients have changed the source.
func Move(ctx context.Context, from, to location.Side, opts backup.ImportOptions) (int, error) {
	if err := checkMove(from, to); err != nil {
		return 0, err
	}
	g, err := from.Ensemble.Gate()
	if err != nil {
		return 0, err
	}
	conn, err := from.Ensemble.Conn(ctx)
	if err != nil {
		return 0, err
	}
	f, err := localfile.Temporary()
	if err != nil {
		return 0, localfile.NotWritten("the copy of "+from.Path, err)
	}
	defer f.Close()
	m := &move{from: from, to: to, opts: opts, gate: g, record: loadRecord(from, to)}
	bar := from.Progress("exported", 0)
	m.source, err = backup.NewMove(ctx, conn, from.Path, f, bar.Show)
	bar.Stop()
	if errors.Is(err, ops.ErrNoNode) && m.record.Copied && m.targetExists(ctx) { // only the last reply was lost
		to.Notice("an earlier mv has moved all of " + from.Path)
		return 0, m.end(nil)
	}
	if err != nil {
		return 0, localfile.NotWritten("the copy of "+from.Path, err)
	}
	if m.resumed = m.record.isOf(m.source); m.resumed {
		m.earlier = *m.record
	} else {
		m.record.Copied, m.record.Sums = false, nil
	}
	from.WarnOfQuotas(ctx, conn, from.Path)
	if to.Znode {
		err = m.toSubtree(ctx)
	} else {
		err = m.toLocal(ctx)
	}
	if err == nil && opts.Report != nil {
		err = reportDeletions(ctx, m.source, opts.Report)
	}
	return m.source.Len(), m.end(err)
}

func (m *move) targetExists(ctx context.Context) bool {
	if !m.to.Znode {
		return hasContent(m.to.Path)
	}
	target, err := m.to.Ensemble.Conn(ctx)
	if err != nil {
		return false
	}
	_, exists, _ := target.Exists(ctx, m.to.Path) // false after an error
	return exists
}

// begin comes before the first write of a move in several steps. own are the identities of the target's session.
func (m *move) begin(ctx context.Context, own []wire.ACL) error {
	if m.opts.DryRun {
		return nil
	}
	m.begun = true
	if !m.resumed {
		m.record.removeRest()
	}
	m.record.Sums = slices.Clone(m.record.Sums) // earlier has them, too
	if err := m.record.add(ctx, m.source, own); err != nil {
		return err
	}
	return m.record.save()
}

// markCopied comes before the first deletion.
func (m *move) markCopied() error {
	if m.opts.DryRun {
		return nil
	}
	m.record.Copied = true
	return m.record.save()
}

// end takes the result of the move. It removes the record, or says how to go on.
func (m *move) end(err error) error {
	if err == nil && !m.opts.DryRun {
		_ = m.record.remove() // one that stays fits no other subtree
	}
	if bad, ok := errors.AsType[*failure.Failure](err); err == nil || !m.begun || (ok && bad.Hint == moveElsewhere) {
		return err
	}
	if m.record.lost {
		m.to.Notice("no record of the move could be written under XDG_STATE_HOME or HOME, so the same line finishes it only while the source stays as it is")
	}
	hint := finishMove.With(moveArguments(m.from, m.to, m.opts))
	if errors.Is(err, ops.ErrOutcomeUnknown) { // whose usual hint warns of a repetition
		return m.from.Fail(m.from.Path, err, hint)
	}
	m.to.Notice(hint) // a signal shows no failure
	return err
}

func moveArguments(from, to location.Side, opts backup.ImportOptions) []string {
	args := []string{from.Arg, hints.File(to.Arg)}
	if opts.MaxAdvance != 0 && opts.MaxAdvance != backup.DefaultMaxAdvance {
		args = append(args, "--max-advance", strconv.FormatInt(max(opts.MaxAdvance, 0), 10))
	}
	return args
}

func checkMove(from, to location.Side) error {
	switch {
	case from.Local():
		return from.UsageErrorf("%s is not a subtree of an ensemble: %s", from.Arg, copyLocal.With(from.Arg, to.Arg))
	case from.Znode && to.Znode && from.Ensemble == to.Ensemble && zpath.Within(to.Path, from.Path):
		return from.UsageErrorf("%s cannot move into itself", from.Path)
	}
	if err := checkWritable(from); err != nil {
		return err
	}
	return checkWritable(to)
}
