package datadir

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/hints"
)

// maxFindingsPerLog keeps the report short if a log is corrupt in many places.
const maxFindingsPerLog = 3

// logCheck holds the state of checkLogs. It reads every log record, but replays only the records that a
// starting server would apply.
type logCheck struct {
	*checker

	prevZxid         int64          // the last zxid that was read
	possibleGap      *Damage        // first damage since prev that may hide transactions
	damageCounts     map[string]int // the number of damaged places, by file
	truncateFindings []int          // indexes of the findings that suggest truncating the current log

	stopsAt         *Damage // damage at which a server stops reading the current log, or nil
	skippedRecords  int     // intact records after stopsAt that the snapshot does not cover
	lastAppliedZxid int64   // last zxid applied before stopsAt
}

func (c *checker) checkLogs(ctx context.Context) error {
	l := &logCheck{checker: c, damageCounts: make(map[string]int)}
	for t, err := range c.transactions(ctx, c.logs) {
		bad, damaged := errors.AsType[*Damage](err)
		switch {
		case damaged:
			l.handleDamage(bad)
		case err != nil:
			return err
		default:
			l.handleRecord(t)
		}
	}

	l.reportSkipped()
	return nil
}

// handleRecord checks that the intact record t follows the previous record, and replays t if a server would.
func (l *logCheck) handleRecord(t *txn) {
	l.Transactions++
	if l.stopsAt != nil && l.stopsAt.File != t.file {
		l.reportSkipped()
	}

	if l.prevZxid != 0 && t.zxid <= l.prevZxid {
		l.handleDamage(&Damage{File: t.file, Offset: t.offset, Text: fmt.Sprintf("transaction %#x comes after %#x", t.zxid, l.prevZxid), kind: gap})
	} else {
		l.checkGap(t)
	}
	if l.possibleGap != nil {
		l.preferLosslessFix(t)
	}

	l.prevZxid = t.zxid
	l.possibleGap = nil
	switch {
	case l.stopsAt == nil:
		l.replay.applyTxn(t)
	case t.zxid > l.replay.base.Zxid:
		l.skippedRecords++
	}
}

// checkGap adds a finding if transactions are missing before t. The gap means data loss unless the snapshot
// covers it.
func (l *logCheck) checkGap(t *txn) {
	base := l.replay.base
	// Skip a gap that is already reported as damage, and a transaction that has no predecessor.
	if (l.possibleGap != nil && l.possibleGap.kind != truncated) || (l.prevZxid == 0 && base.Path == "") {
		return
	}

	if t.zxid > base.Zxid {
		if bad := l.gapBefore(max(l.prevZxid, base.Zxid), t); bad != nil {
			l.MayRefuse = true
			l.addDamage(Loss, bad, "; a recent server may refuse to start, and otherwise starts without them, so changes are undone and deleted znodes come back",
				textRemedy("restore the missing log; or %s", resyncFromLeaderHint))
			return
		}
	}

	if l.prevZxid == 0 {
		return
	}
	if bad := l.gapBefore(l.prevZxid, t); bad != nil {
		l.addDamage(Info, bad, "; a later snapshot has their changes, as after a copy from the leader", textRemedy("none, but --at cannot reach them"))
	}
}

// handleDamage adds a finding for damage in a log. The severity depends on how a starting server reacts to it.
func (l *logCheck) handleDamage(bad *Damage) {
	if bad.kind == overlong && bad.length <= l.settings.maxRecordLength() {
		return
	}

	if len(l.truncateFindings) > 0 && l.Findings[l.truncateFindings[0]].File != bad.File {
		l.truncateFindings = nil
	}
	l.possibleGap = firstPossibleGap(l.possibleGap, bad)
	if l.stopsAt != nil && l.stopsAt.File != bad.File {
		l.reportSkipped()
	}

	l.damageCounts[bad.File]++
	if l.stopsAt != nil || l.damageCounts[bad.File] > maxFindingsPerLog {
		return
	}

	base := l.replay.base
	opened := l.logsAfter(base.Zxid)
	i := slices.IndexFunc(opened, func(f File) bool { return f.Path == bad.File })
	// coveredBySnapshot is true if the snapshot covers this whole log.
	coveredBySnapshot := i < 0 || (i+1 < len(opened) && opened[i+1].Zxid <= base.Zxid+1)

	switch {
	case bad.kind == tornWrite && bad.Offset == 0:
		l.addDamage(Info, bad, "; a crash leaves this, and 3.9 deletes it, but 3.8.0 ends with an EOFException", moveAsideRemedy(bad.File, "; it has no transaction"))
	case bad.kind == tornWrite:
		l.addDamage(Info, bad, "; a crash leaves this, before any client has the answer", textRemedy("none"))
	case bad.kind == gap:
		l.addDamage(Warning, bad, "", remedy{text: l.compareWithReplica()})
	case i < 0:
		l.addDamage(Warning, bad, "; only older snapshots need this log", textRemedy("none for the server, but --at cannot pass this place"))
	case bad.kind == truncated:
		l.addDamage(Warning, bad, "; the server starts without whatever followed", textRemedy("if the file is a copy, copy it again"))
	case bad.kind == hidesRecords:
		l.stopsAt = bad
		l.lastAppliedZxid = l.replay.position.Zxid
	case bad.kind == overlong:
		l.addDamage(Fatal, bad, "", remedy{text: raiseMaxBuffer(bad.length)})
	case bad.gzipped:
		l.addDamage(Fatal, bad, "", gunzipRemedy(bad.File))
	case coveredBySnapshot:
		l.addDamage(Fatal, bad, "", moveAsideRemedy(bad.File, "; nothing is lost, since "+base.Path+" has its changes"))
	case bad.atEndOfLogs():
		l.addDamage(Fatal, bad, "", moveAsideRemedy(bad.File, "; it has no transaction"))
	default:
		l.addDamage(Fatal, bad, "", textRemedy("%s; otherwise, in a copy, %s, which loses all after %#x", resyncFromLeaderHint, truncateHint(bad), max(l.prevZxid, base.Zxid)))
		if bad.Offset > 0 {
			l.truncateFindings = append(l.truncateFindings, len(l.Findings)-1)
		}
	}
}

// preferLosslessFix handles t, the first intact record after damage. If the snapshot covers everything before
// t, the damaged part is not needed. The suggestion to truncate the log is then replaced with one to drop its
// beginning.
func (l *logCheck) preferLosslessFix(t *txn) {
	if len(l.truncateFindings) == 0 {
		return
	}

	first := &l.Findings[l.truncateFindings[0]]
	if first.File != t.file || t.zxid > l.replay.base.Zxid+1 {
		l.truncateFindings = nil
		return
	}

	for _, i := range l.truncateFindings {
		l.Findings[i].Remedy = "the same as for the first damage in this log"
	}

	r := dropLogPrefix(t)
	first.Remedy = r.text
	if l.spool == nil {
		first.Command = r.command
	}
}

func truncateHint(bad *Damage) string {
	if bad.Offset == 0 {
		return "move this log and the later ones away"
	}
	return cutLog.With(bad.Offset, hints.File(bad.File))
}

// reportSkipped adds the finding for l.stopsAt, if any. It is called at the end of a log, once the skipped
// records have been counted.
func (l *logCheck) reportSkipped() {
	switch {
	case l.stopsAt == nil:
	case l.skippedRecords == 0:
		l.addDamage(Warning, l.stopsAt, "; the snapshot has their changes", textRemedy("none for the server, but --at cannot pass this place"))
	default:
		effect := fmt.Sprintf("; the server silently skips it and the %d transactions up to %#x", l.skippedRecords, l.prevZxid)
		l.addDamage(Loss, l.stopsAt, effect, textRemedy("%s; otherwise --at %#x reads the tree before the damage", resyncFromLeaderHint, l.lastAppliedZxid))
	}
	l.stopsAt = nil
	l.skippedRecords = 0
}
