package datadir

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// damageCase describes one way to damage a ZooKeeper 3.9 data directory, and the most severe problem that Check should
// report.
type damageCase struct {
	name     string
	severity Severity // empty if Check should report no finding
	problem  string
	rejected bool // whether Load should report that the tree is incomplete
	do       func(v damagedDir)
}

// damagedDir is a data directory that a test damages. Its newest log has several records that are in no snapshot.
type damagedDir struct {
	*Dir

	t        *testing.T
	log      string // path of the newest log
	tail     []txn
	snapshot string // path of the newest snapshot
}

func newDamagedDir(t *testing.T, dir string) damagedDir {
	d := open(t, dir)
	log := d.logs[len(d.logs)-1]
	return damagedDir{d, t, log.Path, records(t, d, log), d.snapshots[len(d.snapshots)-1].Path}
}

// fromEnd returns the offset of the nth record from the end of the newest log, counting from 1.
func (d damagedDir) fromEnd(n int) int64 { return d.tail[len(d.tail)-n].offset }

func (d damagedDir) patch(file string, offset int64, b ...byte) {
	content := []byte(readFile(d.t, file))
	copy(content[offset:], b)
	d.write(file, string(content))
}

func (d damagedDir) write(file, content string) {
	require.NoError(d.t, os.WriteFile(file, []byte(content), 0o600))
}

func (d damagedDir) setLength(offset int64, length int32) {
	d.patch(d.log, offset+8, binary.BigEndian.AppendUint32(nil, uint32(length))...)
}

func (d damagedDir) path(name string) string { return filepath.Join(d.dataDir, name) }

// nextLog returns the path of the next log file that the server would create.
func (d damagedDir) nextLog() string {
	return d.path("log." + strings.TrimPrefix(Point{Zxid: d.tail[len(d.tail)-1].zxid + 1}.String(), "0x"))
}

func damageCases() []damageCase {
	return []damageCase{
		{"none", "", "", false, func(damagedDir) {}},
		{"torn last record", Info, "incomplete", false, func(v damagedDir) { v.patch(v.log, v.fromEnd(1)+30, make([]byte, 200)...) }},
		{"truncated last record", Warning, "ends within a record", false, func(v damagedDir) { require.NoError(v.t, os.Truncate(v.log, v.fromEnd(1)+30)) }},
		{"empty last log", Info, "empty", false, func(v damagedDir) { v.write(v.nextLog(), "") }},
		{"truncated newest snapshot", Warning, "ends too early", false, func(v damagedDir) { require.NoError(v.t, os.Truncate(v.snapshot, 700)) }},
		{"empty newest snapshot", Warning, "ends too early", false, func(v damagedDir) { v.write(v.snapshot, "") }},
		{"changed newest snapshot", Warning, "checksum", false, func(v damagedDir) {
			v.write(v.snapshot, strings.Replace(readFile(v.t, v.snapshot), "root", "ROOT", 1))
		}},
		{"no epoch files", "", "", false, func(v damagedDir) {
			require.NoError(v.t, errors.Join(os.Remove(v.path(currentEpochFile)), os.Remove(v.path(acceptedEpochFile))))
		}},
		{"no end mark in mid-log", Loss, "silently skips it and the 2 transactions", true, func(v damagedDir) { v.patch(v.log, v.fromEnd(2)-1, 0) }},
		{"zeros in mid-log", Loss, "silently skips", true, func(v damagedDir) { v.patch(v.log, v.fromEnd(3), make([]byte, 40)...) }},
		{"length into the padding", Loss, "silently skips", true, func(v damagedDir) { v.setLength(v.fromEnd(3), 1000) }},
		{"length past the end", Loss, "silently skips", true, func(v damagedDir) { v.setLength(v.fromEnd(3), 500_000) }},
		{"a needed log is missing", Loss, "are missing", true, func(v damagedDir) { removeLog(v.t, v.Dir, v.logWith(2<<32+1)) }},
		{"the last log of an epoch is missing", Loss, "digest", true, func(v damagedDir) { removeLog(v.t, v.Dir, v.logWith(2<<32)) }},
		{"an old log is missing", Info, "are missing", false, func(v damagedDir) { require.NoError(v.t, os.Remove(v.logs[1].Path)) }},
		{"bad checksum in an old log", Warning, "checksum", false, func(v damagedDir) { v.patch(v.logs[0].Path, 40, 0xff, 0xff) }},
		{"bad checksum", Fatal, "checksum", true, func(v damagedDir) { v.patch(v.log, v.fromEnd(2)+50, 0xff) }},
		{"bad checksum at the end", Fatal, "checksum", true, func(v damagedDir) { v.patch(v.log, v.fromEnd(1)+50, 0xff) }},
		{"huge length", Fatal, "impossible length", true, func(v damagedDir) { v.setLength(v.fromEnd(2), 1<<31-1) }},
		{"negative length", Fatal, "impossible length", true, func(v damagedDir) { v.setLength(v.fromEnd(2), -5) }},
		{"truncated log header", Fatal, "within its header", false, func(v damagedDir) { v.write(v.nextLog(), logMagic) }},
		{"text file named like a log", Fatal, "header of a log", true, func(v damagedDir) { v.write(v.nextLog(), strings.Repeat("text ", 20)) }},
		{"logs but no snapshot", Fatal, "no intact snapshot", false, func(v damagedDir) { removeSnapshotsFrom(v.t, v.Dir, 0) }},
		{"empty currentEpoch", Fatal, "no number", false, func(v damagedDir) { v.write(v.path(currentEpochFile), "") }},
		{"low currentEpoch", Fatal, "below that of the last zxid", false, func(v damagedDir) { v.write(v.path(currentEpochFile), "1") }},
		{"low currentEpoch with a pending rename", "", "", false, func(v damagedDir) {
			v.write(v.path(currentEpochFile), "1")
			v.write(v.path(currentEpochFile+".tmp"), "2")
		}},
		{"currentEpoch above acceptedEpoch", Fatal, "below currentEpoch", false, func(v damagedDir) { v.write(v.path(currentEpochFile), "3") }},
	}
}

// logWith returns the index of the last log that starts at or before zxid.
func (d damagedDir) logWith(zxid int64) int { return len(d.logs) - len(d.logsAfter(zxid)) }

func TestCheckReportsDamagedOrMissingFilesInDataDirectory(t *testing.T) {
	testkind.Slow(t)
	for _, in := range damageCases() {
		t.Run(in.name, func(t *testing.T) {
			dir := copySample(t, "3.9")
			in.do(newDamagedDir(t, dir))

			d := open(t, dir)
			report, err := d.Check(t.Context())
			require.NoError(t, err)

			worst := append(report.Findings, Finding{})[0]
			assert.Equal(t, in.severity, worst.Severity, "findings %+v: Severity", report.Findings)
			assert.Contains(t, worst.Problem, in.problem, "findings %+v: Problem", report.Findings)
			assert.LessOrEqual(t, len(report.Findings), 1, "findings %+v: Findings", report.Findings)
			if !report.Healthy() {
				assert.Empty(t, report.Spare, "removable files in an unhealthy directory")
			}

			tree, err := d.Load(t.Context(), "/", Point{})
			if err == nil {
				err = tree.Wrong
			}

			stopped, rejected := errors.AsType[*IncompleteError](err)
			switch {
			case rejected != in.rejected || (err != nil && !rejected):
				t.Errorf("Load returned %v, want an IncompleteError: %t", err, in.rejected)
			case rejected: // loading up to the zxid in the error must succeed
				tree, err = d.Load(t.Context(), "/", Point{Zxid: stopped.Last})
				require.NoError(t, err)
				require.NoError(t, tree.Wrong)
			case exported(t, tree) != readFile(t, dir, "end.yaml") && len(tree.Notes) == 0:
				t.Errorf("Load returned an older tree at %v, want a note that says so", tree.At)
			}
		})
	}
}

func TestListingTransactionsContinuesPastACorruptLogRecord(t *testing.T) {
	dir := copySample(t, "3.9")
	v := newDamagedDir(t, dir)
	v.setLength(v.fromEnd(3), -5)

	var zxids, offsets []int64
	for c, err := range open(t, dir).Changes(t.Context(), Filter{Since: Point{Zxid: v.tail[len(v.tail)-4].zxid}}) {
		if bad, ok := errors.AsType[*Damage](err); ok {
			offsets = append(offsets, bad.Offset)
			continue
		}
		require.NoError(t, err)
		zxids = append(zxids, c.Zxid)
	}

	last := v.tail[len(v.tail)-1].zxid
	assert.Equal(t, []int64{last - 3, last - 1, last}, zxids, "zxids listed by Changes")
	assert.Equal(t, []int64{v.fromEnd(3)}, offsets, "offsets of the damaged records")
}

// The log reader buffers a partially written record. The test then writes the rest of the record, as a running
// server would.
func TestLogRecordBeingWrittenIsNotReportedAsCorrupt(t *testing.T) {
	dir := copySample(t, "3.9")
	v := newDamagedDir(t, dir)
	whole := readFile(t, v.log)
	v.patch(v.log, v.fromEnd(2)+30, make([]byte, 400)...)

	n := 0
	for _, err := range v.transactions(t.Context(), v.logs[len(v.logs)-1:]) {
		require.NoError(t, err)
		if n++; n == 1 {
			v.write(v.log, whole)
		}
	}

	assert.Equal(t, len(v.tail), n, "number of records read")
}
