package datadir

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/adler32"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// readEverything writes content as the only file in a data directory, and passes the directory to each function that
// parses snapshots or logs. Any error other than ErrBadData or ErrNoNode fails the test.
func readEverything(t *testing.T, name string, content []byte) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	d := open(t, dir+","+dir)

	requireAllowed := func(err error) {
		t.Helper()
		if err != nil && !errors.Is(err, ErrBadData) {
			require.ErrorIs(t, err, ops.ErrNoNode, "reading %s", name)
		}
	}

	_, err := d.Check(t.Context())
	requireAllowed(err)

	for c, err := range d.Changes(t.Context(), Filter{}) {
		requireAllowed(err)
		if err == nil {
			c.ACL()
		}
	}

	tree, err := d.Load(t.Context(), "/", Point{})
	requireAllowed(err)
	if err == nil {
		for _, err := range tree.Nodes(t.Context()) {
			requireAllowed(err)
		}
	}
}

func FuzzSnapshot(f *testing.F) {
	for _, s := range samples() {
		d := open(f, filepath.Join(samplesDir, s.version))
		f.Add([]byte(readFile(f, d.snapshots[1].Path)))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		readEverything(t, "snapshot.1", content)
		// Most fuzzer mutations invalidate the snapshot's checksum, so repeat the test with a corrected checksum.
		if end := bytes.Index(content, []byte("\x00\x00\x00\x01/")); end >= 0 {
			sealed := bytes.Clone(content[:end+5])
			sealed = wire.AppendInt64(sealed, int64(adler32.Checksum(sealed)))
			readEverything(t, "snapshot.1", wire.AppendString(sealed, "/"))
		}
	})
}

func FuzzLog(f *testing.F) {
	for _, s := range samples() {
		d := open(f, filepath.Join(samplesDir, s.version))
		f.Add([]byte(strings.TrimRight(readFile(f, d.logs[0].Path), "\x00")))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		readEverything(t, "log.1", content)
		readEverything(t, "log.1", withChecksums(content))
	})
}

// withChecksums returns a copy of a transaction log in which each record has a correct checksum and end-of-record byte.
func withChecksums(log []byte) []byte {
	log = bytes.Clone(log)
	for rest := log[min(headerBytes, len(log)):]; len(rest) > recordHeadBytes; {
		_, length := parseHead(rest)
		end := recordHeadBytes + length
		if length <= 0 || end >= len(rest) {
			break
		}

		binary.BigEndian.PutUint64(rest, uint64(adler32.Checksum(rest[recordHeadBytes:end])))
		rest[end] = endMark
		rest = rest[end+1:]
	}
	return log
}

func TestTruncatedSnapshotNeverYieldsWrongData(t *testing.T) {
	for _, s := range samples() {
		f := open(t, copySample(t, s.version)).snapshots[1]
		whole, err := startReplay(t.Context(), snapshot{File: f}, subtreeMatcher("/"))
		require.NoError(t, err)

		for size := f.Size - 1; size >= 0; size -= 7 {
			require.NoError(t, os.Truncate(f.Path, size))
			r, err := startReplay(t.Context(), snapshot{File: f}, subtreeMatcher("/"))
			if err == nil { // a snapshot that lacks only its optional trailing sections must load the same tree
				require.Equal(t, whole.digests, r.digests, "reading %s truncated to %d bytes", f.Path, size)
			}
			if err != nil {
				require.ErrorIs(t, err, ErrBadData, "reading %s truncated to %d bytes", f.Path, size)
			}
		}
	}
}

func TestCorruptLengthsDoNotCauseLargeAllocations(t *testing.T) {
	const large = "\x0f\xff\xff\xff"
	header := strings.Repeat("\x00", 8)
	for _, c := range []struct{ name, content string }{
		{"log.1", logMagic + header + header + large + "body"},
		{"snapshot.1", snapshotMagic + header + large},
		{"snapshot.1", snapshotMagic + header + header + large + "path"},
		{"snapshot.1", snapshotMagic + header + "\x00\x00\x00\x00" + large + header + large},
		{"snapshot.1.snappy", "\x82SNAPPY\x00" + header + large},
		{"snapshot.1.snappy", "\x82SNAPPY\x00" + header + "\x00\x00\x00\x05\xff\xff\xff\xff\x07"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		readEverything(t, c.name, []byte(c.content))
		runtime.ReadMemStats(&after)

		if used := after.TotalAlloc - before.TotalAlloc; used > 10<<20 {
			t.Errorf("reading %q allocated %d bytes, want at most 10 MiB", c.content, used)
		}
	}
}
