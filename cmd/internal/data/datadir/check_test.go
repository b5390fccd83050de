package datadir

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// injury damages a copy of the sample of 3.9, and says what the worst finding is then.
type injury struct {
	name     string
	severity Severity // "" for none
	problem  string
	refused  bool // Load gives no tree, or a wrong one
	do       func(v victim)
}

// victim is a data directory. Its last log has several records that no snapshot has.
type victim struct {
	*Dir

	t        *testing.T
	log      string // the last one
	tail     []txn
	snapshot string // the last one
}

func newVictim(t *testing.T, dir string) victim {
	d := open(t, dir)
	log := d.logs[len(d.logs)-1]
	return victim{d, t, log.Path, records(t, d, log), d.snapshots[len(d.snapshots)-1].Path}
}

// fromEnd returns the offset of a record of the last log: 1 is the last one.
func (v victim) fromEnd(n int) int64 { return v.tail[len(v.tail)-n].offset }

func (v victim) patch(file string, offset int64, b ...byte) {
	content := []byte(readFile(v.t, file))
	copy(content[offset:], b)
	v.write(file, string(content))
}

func (v victim) write(file, content string) { must(v.t, os.WriteFile(file, []byte(content), 0o600)) }

func (v victim) setLength(offset int64, length int32) {
	v.patch(v.log, offset+8, binary.BigEndian.AppendUint32(nil, uint32(length))...)
}

func (v victim) path(name string) string { return filepath.Join(v.dataDir, name) }

// nextLog returns the name of the log that the server would begin now.
func (v victim) nextLog() string {
	return v.path("log." + strings.TrimPrefix(Point{Zxid: v.tail[len(v.tail)-1].zxid + 1}.String(), "0x"))
}

func injuries() []injury {
	return []injury{
		{"none", "", "", false, func(victim) {}},
		{"torn last record", Info, "incomplete", false, func(v victim) { v.patch(v.log, v.fromEnd(1)+30, make([]byte, 200)...) }},
		{"cut last record", Warning, "ends within a record", false, func(v victim) { must(v.t, os.Truncate(v.log, v.fromEnd(1)+30)) }},
		{"empty last log", Info, "empty", false, func(v victim) { v.write(v.nextLog(), "") }},
		{"cut newest snapshot", Warning, "ends too early", false, func(v victim) { must(v.t, os.Truncate(v.snapshot, 700)) }},
		{"empty newest snapshot", Warning, "ends too early", false, func(v victim) { v.write(v.snapshot, "") }},
		{"changed newest snapshot", Warning, "checksum", false, func(v victim) {
			v.write(v.snapshot, strings.Replace(readFile(v.t, v.snapshot), "root", "ROOT", 1))
		}},
		{"no epoch files", "", "", false, func(v victim) {
			must(v.t, errors.Join(os.Remove(v.path(currentEpochFile)), os.Remove(v.path(acceptedEpochFile))))
		}},
		{"no end mark in mid-log", Loss, "silently skips it and the 2 transactions", true, func(v victim) { v.patch(v.log, v.fromEnd(2)-1, 0) }},
		{"zeros in mid-log", Loss, "silently skips", true, func(v victim) { v.patch(v.log, v.fromEnd(3), make([]byte, 40)...) }},
		{"length into the padding", Loss, "silently skips", true, func(v victim) { v.setLength(v.fromEnd(3), 1000) }},
		{"length past the end", Loss, "silently skips", true, func(v victim) { v.setLength(v.fromEnd(3), 500_000) }},
		{"a needed log is missing", Loss, "are missing", true, func(v victim) { removeLog(v.t, v.Dir, v.logWith(2<<32+1)) }},
		{"the last log of an epoch is missing", Loss, "digest", true, func(v victim) { removeLog(v.t, v.Dir, v.logWith(2<<32)) }},
		{"an old log is missing", Info, "are missing", false, func(v victim) { must(v.t, os.Remove(v.logs[1].Path)) }},
		{"bad checksum in an old log", Warning, "checksum", false, func(v victim) { v.patch(v.logs[0].Path, 40, 0xff, 0xff) }},
		{"bad checksum", Fatal, "checksum", true, func(v victim) { v.patch(v.log, v.fromEnd(2)+50, 0xff) }},
		{"bad checksum at the end", Fatal, "checksum", true, func(v victim) { v.patch(v.log, v.fromEnd(1)+50, 0xff) }},
		{"huge length", Fatal, "impossible length", true, func(v victim) { v.setLength(v.fromEnd(2), 1<<31-1) }},
		{"negative length", Fatal, "impossible length", true, func(v victim) { v.setLength(v.fromEnd(2), -5) }},
		{"cut log header", Fatal, "within its header", false, func(v victim) { v.write(v.nextLog(), logMagic) }},
		{"foreign log", Fatal, "header of a log", true, func(v victim) { v.write(v.nextLog(), strings.Repeat("text ", 20)) }},
		{"logs but no snapshot", Fatal, "no intact snapshot", false, func(v victim) { removeSnapshotsFrom(v.t, v.Dir, 0) }},
		{"empty currentEpoch", Fatal, "no number", false, func(v victim) { v.write(v.path(currentEpochFile), "") }},
		{"low currentEpoch", Fatal, "below that of the last zxid", false, func(v victim) { v.write(v.path(currentEpochFile), "1") }},
		{"low currentEpoch before its renaming", "", "", false, func(v victim) {
			v.write(v.path(currentEpochFile), "1")
			v.write(v.path(currentEpochFile+".tmp"), "2")
		}},
		{"currentEpoch above acceptedEpoch", Fatal, "below currentEpoch", false, func(v victim) { v.write(v.path(currentEpochFile), "3") }},
	}
}

// logWith returns the index of the last log that begins at a zxid or before it.
func (v victim) logWith(zxid int64) int { return len(v.logs) - len(v.logsAfter(zxid)) }

func TestCheckNamesEachDamage(t *testing.T) {
	testkind.Slow(t)
	for _, in := range injuries() {
		t.Run(in.name, func(t *testing.T) {
			dir := copyOf(t, "3.9")
			in.do(newVictim(t, dir))
			d := open(t, dir)
			report, err := d.Check(t.Context())
			must(t, err)
			worst := append(report.Findings, Finding{})[0]
			if worst.Severity != in.severity || !strings.Contains(worst.Problem, in.problem) || len(report.Findings) > 1 {
				t.Errorf("findings: %+v", report.Findings)
			}
			if !report.Healthy() && len(report.Spare) > 0 {
				t.Errorf("spare: %v", report.Spare)
			}
			tree, err := d.Load(t.Context(), "/", Point{})
			if err == nil {
				err = tree.Wrong
			}
			stopped, refused := errors.AsType[*IncompleteError](err)
			switch {
			case refused != in.refused || (err != nil && !refused):
				t.Errorf("load: %v", err)
			case refused: // the hint must work
				tree, err = d.Load(t.Context(), "/", Point{Zxid: stopped.Last})
				must(t, err)
				must(t, tree.Wrong)
			case exported(t, tree) != readFile(t, dir, "end.yaml") && len(tree.Notes) == 0:
				t.Errorf("an older tree, at %v, without a note", tree.At)
			}
		})
	}
}

func TestChangesContinueAfterDamage(t *testing.T) {
	dir := copyOf(t, "3.9")
	v := newVictim(t, dir)
	v.setLength(v.fromEnd(3), -5)
	var zxids, offsets []int64
	for c, err := range open(t, dir).Changes(t.Context(), Filter{Since: Point{Zxid: v.tail[len(v.tail)-4].zxid}}) {
		if bad, ok := errors.AsType[*Damage](err); ok {
			offsets = append(offsets, bad.Offset)
			continue
		}
		must(t, err)
		zxids = append(zxids, c.Zxid)
	}
	last := v.tail[len(v.tail)-1].zxid
	if !slices.Equal(zxids, []int64{last - 3, last - 1, last}) || !slices.Equal(offsets, []int64{v.fromEnd(3)}) {
		t.Errorf("zxids %x, damage at %d", zxids, offsets)
	}
}

// TestARecordThatIsWrittenDuringTheReadIsNoDamage lets the reader buffer a part of a record first.
func TestARecordThatIsWrittenDuringTheReadIsNoDamage(t *testing.T) {
	dir := copyOf(t, "3.9")
	v := newVictim(t, dir)
	whole := readFile(t, v.log)
	v.patch(v.log, v.fromEnd(2)+30, make([]byte, 400)...)
	n := 0
	for _, err := range v.transactions(t.Context(), v.logs[len(v.logs)-1:]) {
		must(t, err)
		if n++; n == 1 {
			v.write(v.log, whole)
		}
	}
	if n != len(v.tail) {
		t.Errorf("%d records, want %d", n, len(v.tail))
	}
}
