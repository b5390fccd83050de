package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

func open(t testing.TB, name string) *Dir {
	t.Helper()
	d, err := Open(t.Context(), name)
	require.NoError(t, err)
	t.Cleanup(d.Close)
	return d
}

func readFile(t testing.TB, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

func zxidBefore(t testing.TB, sample string) int64 {
	t.Helper()
	zxid, err := strconv.ParseInt(strings.TrimSpace(readFile(t, sample, "before.zxid")), 0, 64)
	require.NoError(t, err)
	return zxid
}

func copySample(t testing.TB, version string) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, version))))
	return dir
}

func assertTree(t *testing.T, d *Dir, at Point, want string) *Subtree {
	t.Helper()
	tree, err := d.Load(t.Context(), "/", at)
	require.NoError(t, err)
	require.NoError(t, tree.Wrong)
	if got := exported(t, tree); got != want {
		t.Errorf("the tree at %v is\n%.3000s\nwant\n%.3000s", at, got, want)
	}
	return tree
}

func assertLoadFails(t *testing.T, d *Dir, at Point, text string) {
	t.Helper()
	tree, err := d.Load(t.Context(), "/", at)
	if err == nil {
		err = tree.Wrong
	}
	assert.ErrorIs(t, err, ErrBadData, "Load at %v", at)
	assert.ErrorContains(t, err, text, "Load at %v", at)
}

// records returns shallow copies of the transactions in the given log files. Callers must not use txn.steps, because
// that slice is valid only until the next transaction is read.
func records(t testing.TB, d *Dir, logs ...File) []txn {
	t.Helper()
	var all []txn
	for x, err := range d.transactions(t.Context(), logs) {
		require.NoError(t, err)
		all = append(all, *x)
	}
	return all
}

func checkSample(t *testing.T, dir string, hasDigests bool) {
	d := open(t, dir)
	end := assertTree(t, d, Point{}, readFile(t, dir, "end.yaml"))
	assert.Equal(t, []string{"/app"}, end.Quotas, "paths with quotas")

	before := assertTree(t, d, Point{Zxid: zxidBefore(t, dir)}, readFile(t, dir, "before.yaml"))
	assertTree(t, d, Point{Time: before.At.Time.Add(time.Millisecond)}, readFile(t, dir, "before.yaml"))

	checkDigests(t, d, hasDigests)
	report, err := d.Check(t.Context())
	require.NoError(t, err)
	assert.Empty(t, report.Findings, "Check: Findings")
	assert.Equal(t, end.At, report.At, "Check: At")
}

// checkDigests replays the logs from each snapshot, and verifies the tree digest after every transaction. Failed
// writes have no digest.
func checkDigests(t *testing.T, d *Dir, hasDigests bool) {
	t.Helper()
	for _, f := range d.snapshots {
		base, err := readSnapshot(t.Context(), f, nil)
		require.NoError(t, err)
		r, err := startReplay(t.Context(), base, subtreeMatcher("/"))
		require.NoError(t, err)

		for x, err := range d.transactions(t.Context(), d.logsAfter(f.Zxid)) {
			require.NoError(t, err)
			matched := r.digestsMatched
			r.applyTxn(x)
			if r.firstMismatch != nil || (hasDigests && x.op != wire.OpError && x.zxid >= base.endZxid && r.digestsMatched == matched) {
				t.Fatalf("replaying from %s: want a matching digest at %#x, got the mismatch %v", f.Path, x.zxid, r.firstMismatch)
			}
		}
	}
}

func TestLoadedTreesMatchExportsFromLiveServers(t *testing.T) {
	for _, s := range samples() {
		t.Run(s.version, func(t *testing.T) { checkSample(t, filepath.Join(samplesDir, s.version), s.hasDigests()) })
	}
}

// For every zxid, loading from a snapshot must give the same tree as replaying all logs from the start.
func TestLoadingFromASnapshotGivesTheSameTreeAsReplayingAllLogs(t *testing.T) {
	testkind.Slow(t)
	for _, s := range samples() {
		d := open(t, filepath.Join(samplesDir, s.version))
		onlyLogs := *d
		onlyLogs.snapshots = nil
		for _, x := range records(t, d, d.logs...) {
			want, err := onlyLogs.Load(t.Context(), "/", Point{Zxid: x.zxid})
			require.NoError(t, err)
			assertTree(t, d, Point{Zxid: x.zxid}, exported(t, want))
		}
	}
}

func TestDataDirCanBeOpenedByDirectoryPathOrByZooCfgPath(t *testing.T) {
	dir := copySample(t, "3.6")
	config := filepath.Join(dir, "conf", "zoo.cfg")
	require.NoError(t, os.Mkdir(filepath.Dir(config), 0o700))
	require.NoError(t, os.WriteFile(config, []byte("# saved on Windows\r\ndataDir = data \r\ndataLogDir="+filepath.ToSlash(dir)+"/datalog\r\n"), 0o600))
	for _, name := range []string{dir, config, dir + "/data," + dir + "/datalog/", dir + "/datalog/version-2," + dir + "/data/version-2"} {
		assertTree(t, open(t, name), Point{}, readFile(t, dir, "end.yaml"))
	}
	assertLoadFails(t, open(t, dir+"/data"), Point{}, "no transaction logs found")
}

func TestSingleSnapshotFileCanBeLoaded(t *testing.T) {
	for _, version := range []string{"3.6", "3.8", "3.9"} {
		d := open(t, copySample(t, version))
		f := d.snapshots[len(d.snapshots)-1]
		renamed := filepath.Join(t.TempDir(), "download")
		require.NoError(t, os.WriteFile(renamed, []byte(readFile(t, f.Path)), 0o600))

		for _, name := range []string{f.Path, renamed} {
			tree, err := open(t, name).Load(t.Context(), "/app/secret", Point{})
			require.NoError(t, err)
			got := exported(t, tree)
			assert.Contains(t, got, "digest:ann:", "tree loaded from %s", name)
			assert.GreaterOrEqual(t, tree.At.Zxid, f.Zxid, "tree loaded from %s: Zxid", name)
		}

		assertLoadFails(t, open(t, f.Path), Point{Zxid: 1}, "before the oldest snapshot")
		assertLoadFails(t, open(t, f.Path), Point{Time: time.Now()}, "no logged transaction")
	}
}

func TestLoadRejectsZxidsAndTimesOutsideTheLogs(t *testing.T) {
	dir := copySample(t, "3.9")
	d := open(t, dir)
	all := records(t, d, d.logs...)
	first, last := all[0].point(), all[len(all)-1].point()

	assertLoadFails(t, d, Point{Zxid: last.Zxid + 1}, "after the last transaction")
	assertLoadFails(t, d, Point{Zxid: 3 << 32}, "after the last transaction")
	assertLoadFails(t, d, Point{Zxid: 1<<32 + 9999}, "there is no transaction")
	assertLoadFails(t, d, Point{Time: first.Time.Add(-time.Hour)}, "before the oldest")

	tree, err := d.Load(t.Context(), "/", Point{Zxid: 2 << 32})
	require.NoError(t, err, "Load /, the zxid of an election")
	assert.LessOrEqual(t, epochOf(tree.At.Zxid), int64(2), "Load /, the zxid of an election: epoch")

	late := assertTree(t, d, Point{Time: last.Time.Add(time.Hour)}, readFile(t, dir, "end.yaml"))
	assert.Contains(t, strings.Join(late.Notes, "\n"), "no transaction after", "notes for a time after the last transaction")

	_, err = d.Load(t.Context(), "/app/config", Point{})
	assert.ErrorIs(t, err, ops.ErrNoNode, "Load /app/config, a deleted znode")

	inGap := records(t, d, d.logs[1])[2].point()
	require.NoError(t, os.Remove(d.logs[1].Path))
	d = open(t, dir)
	assertLoadFails(t, d, Point{Zxid: inGap.Zxid}, "missing")
	assertLoadFails(t, d, Point{Time: inGap.Time}, "missing")
	assertTree(t, d, Point{}, readFile(t, dir, "end.yaml"))

	require.NoError(t, errors.Join(os.Remove(d.logs[0].Path), os.Remove(d.snapshots[0].Path)))
	assertLoadFails(t, open(t, dir), Point{Zxid: first.Zxid}, "before the oldest snapshot")
}

// Each iteration deletes one transaction log (never the newest) and all snapshots taken after that log began. The last
// log of an epoch is the hard case, because its absence leaves no gap in the zxids.
func TestMissingTransactionLogIsDetected(t *testing.T) {
	testkind.Slow(t)
	for _, s := range samples() {
		for i := range len(open(t, filepath.Join(samplesDir, s.version)).logs) - 1 {
			dir := copySample(t, s.version)
			d := open(t, dir)
			removeLog(t, d, i)
			d = open(t, dir)
			if tree, err := d.Load(t.Context(), "/", Point{}); err == nil && tree.Wrong == nil {
				t.Errorf("Load of %s without log %d returned a tree at %v, want an error", s.version, i, tree.At)
			}
			report, err := d.Check(t.Context())
			require.NoError(t, err, "Check of %s without log %d must report a loss, got %+v", s.version, i, report)
			assert.True(t, report.Has(Loss, Fatal), "Check of %s without log %d must report a loss, got %+v", s.version, i, report)
		}
	}
}

func removeLog(t *testing.T, d *Dir, i int) {
	t.Helper()
	require.NoError(t, os.Remove(d.logs[i].Path))
	removeSnapshotsFrom(t, d, d.logs[i].Zxid)
}

func removeSnapshotsFrom(t *testing.T, d *Dir, zxid int64) {
	t.Helper()
	for _, f := range d.snapshots {
		if f.Zxid >= zxid {
			require.NoError(t, os.Remove(f.Path))
		}
	}
}

func TestDeletingFilesReportedAsUnneededLosesNoData(t *testing.T) {
	dir := copySample(t, "3.9")
	report, err := open(t, dir).Check(t.Context())
	require.NoError(t, err)

	for _, f := range report.Spare {
		require.NoError(t, os.Remove(f.Path))
	}

	d := open(t, dir)
	require.Len(t, d.snapshots, minRetainedSnapshots, "snapshots left after deleting the spare files")
	require.NotEqual(t, report.Logs, len(d.logs), "number of logs left after deleting the spare files")

	for range minRetainedSnapshots {
		d := open(t, dir)
		assertTree(t, d, Point{}, readFile(t, dir, "end.yaml"))
		require.NoError(t, os.Remove(d.snapshots[len(d.snapshots)-1].Path))
	}
}

func changes(t *testing.T, d *Dir, f Filter) (ops []string, last Change) {
	t.Helper()
	for c, err := range d.Changes(t.Context(), f) {
		require.NoError(t, err)
		ops = append(ops, strings.TrimSpace(c.Op.String()+" "+string(c.Path)))
		last = *c
	}
	return ops, last
}

func TestTransactionListCanBeFilteredByPathSessionAndTime(t *testing.T) {
	for _, s := range samples() {
		dir := filepath.Join(samplesDir, s.version)
		d := open(t, dir)

		want := func(f Filter, lines ...string) Change {
			t.Helper()
			got, last := changes(t, d, f)
			assert.Equal(t, lines, got, "changes, %s, %+v", s.version, f)
			return last
		}

		// The sample log includes a failed multi request with a delete operation. That operation never took effect, so
		// it must not be listed.
		deletion := want(Filter{Path: "/app/config"}, "create /app/config", "setData /app/config", "setData /app/config", "delete /app/config")
		want(Filter{Session: deletion.Session}, "createSession", "delete /app/config",
			"delete /app/jobs/j-0000000000", "delete /app/jobs/j-0000000001", "delete /app/jobs", "closeSession")
		assert.Equal(t, wire.OpCloseSession, want(Filter{Path: "/app/owner"}, "create /app/owner", "delete /app/owner").Part, "%s: cause of the ephemeral znode's deletion", s.version)

		want(Filter{Path: "/app/conf"})
		want(Filter{Since: Point{Zxid: zxidBefore(t, dir)}, Until: Point{Zxid: deletion.Zxid}}, "setData /app/config", "delete /app/config")
		when := Point{Time: time.UnixMilli(deletion.Millis)}
		want(Filter{Path: "/app/config", Since: when, Until: when}, "delete /app/config")
	}
}
