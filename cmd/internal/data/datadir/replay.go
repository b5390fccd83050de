package datadir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// replay rebuilds a tree by applying logged transactions to a snapshot.
type replay struct {
	*tree

	base           snapshot // starting snapshot; Path is "" when starting from an empty tree
	position       Point    // the most recently applied transaction
	appliedTxns    int
	digestsMatched int     // number of transactions whose digest matched
	firstMismatch  *Damage // first transaction inconsistent with the tree; cleared if a later digest matches
	lastGoodZxid   int64   // last zxid before firstMismatch
}

func startReplay(ctx context.Context, base snapshot, needsValue func([]byte) bool) (*replay, error) {
	r := &replay{tree: newTree(needsValue), base: base, position: Point{Zxid: base.Zxid}}
	if base.Path == "" {
		r.createSystemNodes()
		return r, nil
	}
	_, err := readSnapshot(ctx, base.File, r.tree)
	return r, err
}

// applyTxn applies t unless it precedes the snapshot, and checks the resulting tree against the leader's
// digest in t.
func (r *replay) applyTxn(t *txn) {
	if t.zxid < r.position.Zxid {
		return
	}

	prev := r.position.Zxid
	consistent := true
	if t.zxid > prev {
		consistent = r.apply(t)
		r.appliedTxns++
	}
	r.position = t.point()

	var text string
	switch {
	case t.zxid < r.base.endZxid:
		return
	case t.hasDigest && slices.Contains(r.digests[:], t.digest):
		r.digestsMatched++
		r.firstMismatch = nil // an earlier mismatch was spurious: the snapshot had changes beyond base.endZxid
		return
	case r.firstMismatch != nil:
		return
	case t.hasDigest:
		text = "from %#x on, the tree differs from the leader's digest"
	case !consistent && r.isAfterSnapshot(t): // without digests, this is the only trace of a lost log
		text = "transaction %#x does not fit the tree"
	default:
		return
	}

	text = fmt.Sprintf(text, t.zxid) + ": a log is missing, or this server has diverged"
	r.firstMismatch = &Damage{File: t.file, Offset: t.offset, Text: text, kind: gap}
	if t.hasDigest {
		r.firstMismatch.explanation = fmt.Sprintf("starting at zxid %#x, the znodes do not match the checksums that are recorded in the log; "+
			"a log file is missing, or this server had different data than the other servers", t.zxid)
	}
	r.lastGoodZxid = prev
}

// isAfterSnapshot reports whether t is certainly newer than the snapshot, even if the snapshot does not record its
// last zxid.
func (r *replay) isAfterSnapshot(t *txn) bool {
	return r.base.Path == "" || epochOf(t.zxid) > epochOf(r.base.endZxid)
}

// firstPossibleGap tracks the first Damage in a series that may hide transactions. earlier is the result so
// far, or nil, and bad is the next in the series.
func firstPossibleGap(earlier, bad *Damage) *Damage {
	if earlier == nil && bad.MayHideTxns() {
		return bad
	}
	return earlier
}

// discontinuityBefore returns a Damage if transactions may be missing between prev and t, and nil otherwise.
// possibleGap is any damage already seen between the two.
func (d *Dir) discontinuityBefore(prev int64, t *txn, possibleGap *Damage) *Damage {
	if t.zxid == prev+1 {
		return nil
	}
	return cmp.Or(possibleGap, d.gapBefore(prev, t))
}

// IncompleteError reports damage that prevents a replay from continuing.
type IncompleteError struct {
	*Damage

	Last int64 // the zxid before the damage
}

func (e *IncompleteError) Unwrap() error { return e.Damage }

func newIncompleteError(bad *Damage, last int64) error { return &IncompleteError{bad, last} }

// run replays the logs up to the zxid target, or to their end if target is 0. It returns the harmless damage
// that it skipped.
func (r *replay) run(ctx context.Context, d *Dir, target int64) (skippedDamage []*Damage, err error) {
	var possibleGap *Damage
	for t, err := range d.transactions(ctx, d.logsAfter(r.base.Zxid)) {
		if bad, ok := errors.AsType[*Damage](err); ok {
			possibleGap = firstPossibleGap(possibleGap, bad)
			if bad.kind == tornWrite && bad.inNewestLog && target == 0 {
				skippedDamage = append(skippedDamage, bad)
			}
			continue
		}
		if err != nil {
			return nil, err
		}

		if target != 0 && r.position.Zxid == target && t.zxid > target {
			return skippedDamage, nil
		}
		if t.zxid > r.position.Zxid {
			if bad := d.discontinuityBefore(r.position.Zxid, t, possibleGap); bad != nil {
				return nil, newIncompleteError(bad, r.position.Zxid)
			}
		}
		if target != 0 && t.zxid > target {
			return skippedDamage, r.checkTargetBetweenEpochs(t, target)
		}

		if possibleGap != nil {
			skippedDamage = append(skippedDamage, possibleGap)
			possibleGap = nil
		}
		r.applyTxn(t)
	}

	switch {
	case target != 0 && r.position.Zxid == target:
		return skippedDamage, nil
	case possibleGap != nil && !possibleGap.atEndOfLogs():
		return nil, newIncompleteError(possibleGap, r.position.Zxid)
	case possibleGap != nil:
		skippedDamage = append(skippedDamage, possibleGap)
	}
	return skippedDamage, r.checkEndOfLogs(d, target)
}

// checkTargetBetweenEpochs handles a target that falls between two epochs. That is an error unless its counter is 0, like
// the zxid that servers report right after an election.
func (r *replay) checkTargetBetweenEpochs(next *txn, target int64) error {
	if counterOf(target) == 0 {
		return nil
	}
	return errtext.New(ErrBadData, "there is no transaction %#x: in the logs, %v is followed directly by %#x", target, r.position, next.zxid)
}

// checkEndOfLogs is called once all logs are replayed. It returns an error if they ended before the snapshot's
// last change or before target.
func (r *replay) checkEndOfLogs(d *Dir, target int64) error {
	if r.position.Zxid < r.base.endZxid && counterOf(r.base.endZxid) != 0 && !d.isSingleFile() {
		advice := "name the snapshot to read it alone"
		if !r.position.Time.IsZero() && d.snapshots[0].Zxid < r.base.Zxid {
			advice = fmt.Sprintf("--at %#x reads a consistent tree, or %s", r.position.Zxid, advice)
		}
		return errtext.New(ErrBadData, "the logs end at %#x, but %s has changes up to %#x: a log is missing; %s", r.position.Zxid, r.base.Path, r.base.endZxid, advice)
	}

	if target == 0 {
		return nil
	}
	if epoch, err := d.readEpoch(currentEpochFile); err == nil && counterOf(target) == 0 && epochOf(target) <= epoch {
		return nil
	}
	return errtext.New(ErrBadData, "zxid %#x is after the last transaction, %v", target, r.position)
}
