package datadir

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
)

// damageKind classifies damage by how a server reacts to it.
type damageKind int

const (
	tornWrite    damageKind = iota // a write was interrupted, or is under way; no intact record follows
	truncated                      // the file ends too early; the server treats that as a normal end
	hidesRecords                   // the server silently skips the rest of the log
	corrupt                        // in a log, the server fails to start; a snapshot is skipped
	overlong                       // an intact record exceeds the default jute.maxbuffer
	// gap means that transactions are missing, out of order or inconsistent with the tree. The server still starts.
	gap
)

// Damage describes corrupt or missing data at a position in a file. It wraps [ErrBadData].
type Damage struct {
	File   string
	Offset int64 // offset in the uncompressed content
	Text   string

	explanation string // replaces Text in error messages; Text is part of the output of 'disk check'
	kind        damageKind
	inNewestLog bool // the file is the newest log
	atEOF       bool // the file ends within its header or a record
	gzipped     bool // the whole log is compressed
	length      int  // record length, if kind is overlong
}

func (d *Damage) Error() string {
	return fmt.Sprintf("%s, offset %d: %s", d.File, d.Offset, cmp.Or(d.explanation, d.Text))
}

func (d *Damage) Unwrap() error { return ErrBadData }

// MayHideTxns reports whether transactions may have been lost at the damaged position.
func (d *Damage) MayHideTxns() bool { return d.kind != tornWrite && d.kind != overlong }

func epochOf(zxid int64) int64 { return zxid >> 32 }

func counterOf(zxid int64) int64 { return zxid & (1<<32 - 1) }

// gapBefore returns a Damage if transactions are missing between the zxid prev and t, and nil otherwise. Logs
// do not mark the end of an epoch, so a jump to the start of a new epoch is accepted unless another file
// shows a transaction in between.
func (d *Dir) gapBefore(prev int64, t *txn) *Damage {
	if t.zxid == prev+1 {
		return nil
	}
	between := func(f File) bool { return prev < f.Zxid && f.Zxid < t.zxid && counterOf(f.Zxid) != 0 }
	newEpoch := epochOf(t.zxid) > epochOf(prev) && counterOf(t.zxid) == 1
	if _, ahead := d.snapshotBetween(prev, t.zxid); newEpoch && !ahead && !slices.ContainsFunc(d.logs, between) {
		return nil
	}
	text := fmt.Sprintf("the transactions between %#x and %#x are missing", prev, t.zxid)
	return &Damage{File: t.file, Offset: t.offset, Text: text, kind: gap}
}

// gapAtEnd returns a Damage if a snapshot shows that there were transactions after last, the final zxid in
// the logs. Otherwise it returns nil.
func (d *Dir) gapAtEnd(last int64) *Damage {
	f, ahead := d.snapshotBetween(last, math.MaxInt64)
	if !ahead {
		return nil
	}
	return &Damage{File: f.Path, Text: fmt.Sprintf("the transactions between %#x and %#x are missing in the logs", last, f.Zxid), kind: gap}
}

// snapshotBetween returns a snapshot proving that there was a transaction between the zxids prev and next. The
// file name is usually enough. But a snapshot sent by a newly elected leader is named after the new epoch, so
// only the zxids in its znodes show where the old epoch ended.
func (d *Dir) snapshotBetween(prev, next int64) (File, bool) {
	for _, f := range d.snapshots {
		if prev < f.Zxid && f.Zxid < next && (counterOf(f.Zxid) != 0 || d.lastChangeBefore(f) > prev) {
			return f, true
		}
	}
	return File{}, false
}

// lastChangeBefore returns the highest zxid in snapshot f's znodes that is below the zxid in its file name.
func (d *Dir) lastChangeBefore(f File) int64 {
	if d.lastZxidBeforeEpoch == nil {
		d.lastZxidBeforeEpoch = make(map[File]int64)
	}
	if _, known := d.lastZxidBeforeEpoch[f]; !known {
		// This call reads the whole file and cannot be cancelled. A damaged file yields 0.
		s, _ := readSnapshot(context.Background(), f, nil)
		d.lastZxidBeforeEpoch[f] = s.lastEarlierZxid
	}
	return d.lastZxidBeforeEpoch[f]
}

// atEndOfLogs reports whether the damage is a truncation of the newest log, which a crash or a full disk can
// cause.
func (d *Damage) atEndOfLogs() bool { return d.inNewestLog && d.atEOF }
