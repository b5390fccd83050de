package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus/wal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const head = "head"

// open opens the write-ahead log in dir and returns its records, except for the header record that starts each segment.
func open(t testing.TB, dir string, segment int64) (*wal.Log, []string, error) {
	t.Helper()
	var have []string
	l, err := wal.Open(dir, wal.Options{SegmentBytes: segment, Head: func() []byte { return []byte(head) }}, func(b []byte) error {
		if string(b) != head {
			have = append(have, string(b))
		}
		return nil
	})
	if err == nil {
		t.Cleanup(func() { _ = l.Close() })
	}
	return l, have, err
}

// fill creates a write-ahead log with n records of various lengths, numbered 1 to n, and returns the records.
func fill(t testing.TB, dir string, segment int64, n int) []string {
	t.Helper()
	l, _, err := open(t, dir, segment)
	require.NoError(t, err)
	var all []string
	for i := range n {
		all = append(all, fmt.Sprintf("record %d %s", i, strings.Repeat("x", i*7%40)))
		require.NoError(t, l.Append([]byte(all[i]), uint64(i+1)))
	}
	require.NoError(t, l.Close())
	return all
}

func segments(t testing.TB, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.log"))
	require.NoError(t, err, "segment files in %s", dir)
	require.NotEmpty(t, names, "segment files in %s", dir)
	return names
}

func read(t testing.TB, file string) []byte {
	t.Helper()
	b := must.Get(os.ReadFile(file))(t)
	return b
}

func write(t testing.TB, file string, b []byte) {
	t.Helper()
	require.NoError(t, os.WriteFile(file, b, 0o600))
}

func TestReopenedLogReplaysAllRecords(t *testing.T) {
	dir := t.TempDir()
	want := fill(t, dir, 512, 100)
	assert.GreaterOrEqual(t, len(segments(t, dir)), 10, "number of segments")
	for i := range 3 {
		l, have, err := open(t, dir, 512)
		require.NoError(t, err, "records after reopening the log")
		require.Equal(t, want, have, "records after reopening the log")
		want = append(want, fmt.Sprint("later ", i))
		require.NoError(t, l.Append([]byte(want[len(want)-1]), 101))
		_ = l.Close()
	}
}

func TestRecordLargerThanSegmentIsReadBackIntact(t *testing.T) {
	dir := t.TempDir()
	l, _, err := open(t, dir, 512)
	require.NoError(t, err)
	want := []string{strings.Repeat("a", 5000), "b", strings.Repeat("c", 2<<20)}
	for _, s := range want {
		require.NoError(t, l.Append([]byte(s), 1))
	}
	_ = l.Close()
	_, have, err := open(t, dir, 512)
	require.NoError(t, err, "records after reopening the log")
	assert.Equal(t, want, have, "records after reopening the log")
}

// TestOpenRecoversFromTornLastRecord simulates a crash at each byte of the last record, followed by zeros, garbage or
// the end of the file. All earlier records must survive, and the log must accept new ones.
func TestOpenRecoversFromTornLastRecord(t *testing.T) {
	master := t.TempDir()
	want := fill(t, master, 4096, 12)
	file := segments(t, master)[0]
	whole := read(t, file)
	last := bytes.LastIndex(whole, []byte(want[11]))
	start, end := last-24, last+len(want[11])

	for cut := start; cut < end; cut++ {
		for _, rest := range []string{"zero", "garbage", "end"} {
			b := slices.Clone(whole)
			switch rest {
			case "zero":
				clear(b[cut:])
			case "garbage":
				for i := cut; i < end; i++ {
					b[i] ^= 0xa5
				}
			case "end":
				b = b[:cut]
			}
			dir := t.TempDir()
			write(t, filepath.Join(dir, filepath.Base(file)), b)

			l, have, err := open(t, dir, 4096)
			require.NoError(t, err, "open a log torn at byte %d (%s)", cut, rest)
			require.Equal(t, want[:11], have, "open a log torn at byte %d (%s)", cut, rest)

			require.NoError(t, l.Append([]byte("next"), 99))
			_ = l.Close()
			l, have, err = open(t, dir, 4096)
			require.NoError(t, err, "reopen a log torn at byte %d (%s) after an append", cut, rest)
			require.Len(t, have, 12, "reopen a log torn at byte %d (%s) after an append", cut, rest)
			require.Equal(t, "next", have[11], "reopen a log torn at byte %d (%s) after an append", cut, rest)
			_ = l.Close()
		}
	}
}

// TestCorruptionIsReportedWithFileAndOffset flips a bit in each byte before the last record. Open must fail and report
// an offset at or before the corruption.
func TestCorruptionIsReportedWithFileAndOffset(t *testing.T) {
	testkind.Slow(t)

	master := t.TempDir()
	want := fill(t, master, 512, 20)
	names := segments(t, master)
	require.GreaterOrEqual(t, len(names), 3, "number of segments")

	for i, name := range names {
		whole := read(t, name)
		end := len(bytes.TrimRight(whole, "\x00"))
		if i == len(names)-1 {
			end = bytes.Index(whole, []byte(want[19])) - 24
		}

		for at := range end {
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, os.DirFS(master)))
			b := slices.Clone(whole)
			b[at] ^= 1 << (at % 8)
			write(t, filepath.Join(dir, filepath.Base(name)), b)

			_, have, err := open(t, dir, 512)
			bad, ok := errors.AsType[*wal.DamagedError](err)
			switch {
			case err == nil && at >= end-8 && slices.Equal(have, want):
				// Open does not read the padding after a record, so corruption there is harmless.
			case err == nil && isPadding(whole, at, want):
			case !ok:
				t.Fatalf("%s, corrupt byte %d of %d: got %d records and the error %v, want a DamagedError", filepath.Base(name), at, end, len(have), err)
			case bad.Offset > int64(at):
				t.Fatalf("%s, corrupt byte %d: got the offset %d, want one at or before that byte", filepath.Base(name), at, bad.Offset)
			}
		}
	}
}

// isPadding reports whether the byte at the given offset only pads a record to a multiple of eight bytes.
func isPadding(seg []byte, at int, records []string) bool {
	for _, r := range append([]string{head}, records...) {
		if i := bytes.Index(seg, []byte(r)); i >= 0 && at >= i+len(r) && at < (i+len(r)+7)&^7 {
			return true
		}
	}
	return false
}

func TestOpenRejectsInvalidSegments(t *testing.T) {
	for name, c := range map[string]struct {
		corrupt func(t *testing.T, names []string)
		want    string
	}{
		"missing in the middle": {func(t *testing.T, names []string) { os.Remove(names[1]) }, "segment 3 is out of sequence after segment 1"},
		"renamed":               {func(t *testing.T, names []string) { os.Rename(names[1], names[0]) }, "the header identifies the file as segment 2"},
		"empty":                 {func(t *testing.T, names []string) { write(t, names[0], nil) }, "the segment has no valid header"},
		"from another log": {func(t *testing.T, names []string) {
			other := t.TempDir()
			fill(t, other, 512, 30)
			write(t, names[1], read(t, segments(t, other)[1]))
		}, "the segment belongs to another log"},
		"truncated": {func(t *testing.T, names []string) { write(t, names[1], read(t, names[1])[:300]) }, "is corrupt"},
		"zeroed after the header": {func(t *testing.T, names []string) { b := read(t, names[2]); clear(b[40:]); write(t, names[2], b) },
			"is corrupt"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			fill(t, dir, 512, 30)
			c.corrupt(t, segments(t, dir))
			_, _, err := open(t, dir, 512)
			_, ok := errors.AsType[*wal.DamagedError](err)
			require.True(t, ok, "Open: got %v, want a *wal.DamagedError", err)
			assert.ErrorContains(t, err, c.want, "Open")
		})
	}
}

// A crash while a segment is being created leaves a partial file under a temporary name.
func TestOpenIgnoresTemporarySegmentFileLeftByCrash(t *testing.T) {
	dir := t.TempDir()
	want := fill(t, dir, 512, 10)
	write(t, filepath.Join(dir, "unfinished"), []byte("half a hea"))
	_, have, err := open(t, dir, 512)
	require.NoError(t, err, "records after reopening the log")
	assert.Equal(t, want, have, "records after reopening the log")
}

func TestTrimmingTheLogDeletesOldSegmentsAndKeepsNewerRecords(t *testing.T) {
	dir := t.TempDir()
	want := fill(t, dir, 512, 100)
	l, _, err := open(t, dir, 512)
	require.NoError(t, err)

	require.NoError(t, l.DropBefore(50))
	_ = l.Close()

	l, have, err := open(t, dir, 512)
	require.NoError(t, err, "records after DropBefore(50)")
	require.Equal(t, want[100-len(have):], have, "records after DropBefore(50)")
	require.GreaterOrEqual(t, len(have), 51, "records after DropBefore(50)")
	require.LessOrEqual(t, len(have), 70, "records after DropBefore(50)")

	require.NoError(t, l.DropBefore(1000))
	assert.Equal(t, 1, len(segments(t, dir)), "number of segments after dropping all records")
}

// DropBefore(n) must keep record n. The test tries every n, to cover a record that is the last in its segment file.
func TestDroppingRecordsBeforeAnIndexKeepsTheRecordAtThatIndex(t *testing.T) {
	dir := t.TempDir()
	for i, record := range fill(t, dir, 256, 8) {
		l, _, err := open(t, dir, 256)
		require.NoError(t, err)
		require.NoError(t, l.DropBefore(uint64(i+1)))
		require.NoError(t, l.Close())
		l, have, err := open(t, dir, 256)
		require.NoError(t, err)
		require.Contains(t, have, record, "records after DropBefore(%d)", i+1)
		require.NoError(t, l.Close())
	}
}

func TestLogRejectsAppendsAfterOneAppendFails(t *testing.T) {
	dir := t.TempDir()
	want := fill(t, dir, 512, 4)
	l, _, err := open(t, dir, 512)
	require.NoError(t, err)

	assert.Error(t, l.Append(nil, 0), "append an empty record")
	assert.Error(t, l.Append([]byte("x"), 0), "append after a failed append")
	_ = l.Close()

	_, have, err := open(t, dir, 512)
	require.NoError(t, err, "records after reopening the log")
	assert.Equal(t, want, have, "records after reopening the log")
}

func TestOpeningTheLogFailsIfTheReplayCallbackReturnsAnError(t *testing.T) {
	dir := t.TempDir()
	fill(t, dir, 512, 4)
	_, err := wal.Open(dir, wal.Options{}, func([]byte) error { return errors.New("not mine") })
	require.Error(t, err, "Open with a failing replay function")
	assert.ErrorContains(t, err, segments(t, dir)[0], "Open with a failing replay function")
	assert.ErrorContains(t, err, "not mine", "Open with a failing replay function")
}

// FuzzOpen corrupts a segment at random. Open must either fail or return a prefix of the written records.
func FuzzOpen(f *testing.F) {
	master := f.TempDir()
	want := fill(f, master, 1024, 10)
	file := segments(f, master)[0]
	whole := read(f, file)
	f.Add(uint64(1), uint8(3))
	f.Add(uint64(7), uint8(200))

	f.Fuzz(func(t *testing.T, seed uint64, changes uint8) {
		r := rand.New(rand.NewPCG(seed, 1))
		b := slices.Clone(whole)
		for range changes {
			i := r.IntN(len(b))
			switch r.IntN(3) {
			case 0:
				b[i] = byte(r.Uint32())
			case 1:
				copy(b[i:], b[r.IntN(len(b)):]) // move records to the wrong offset
			case 2:
				clear(b[i:min(i+r.IntN(600), len(b))])
			}
		}

		dir := t.TempDir()
		write(t, filepath.Join(dir, filepath.Base(file)), b)

		_, have, err := open(t, dir, 1024)
		if err == nil && len(have) > 0 {
			assert.Equal(t, want[:min(len(have), len(want))], have, "records of a corrupt log")
		}
	})
}

func BenchmarkAppend(b *testing.B) {
	l, _, err := open(b, b.TempDir(), 0)
	if err != nil {
		b.Fatal(err)
	}
	data := make([]byte, 150)
	for b.Loop() {
		if err := l.Append(data, 1); err != nil {
			b.Fatal(err)
		}
	}
}

func TestEmptyRecordIsRejected(t *testing.T) {
	l, _, err := open(t, t.TempDir(), 0)
	require.NoError(t, err)
	err = l.Append(nil, 1)
	assert.ErrorContains(t, err, "empty record", "append an empty record")
}
