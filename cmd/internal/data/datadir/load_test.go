package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

func open(t testing.TB, name string) *Dir {
	t.Helper()
	d, err := Open(t.Context(), name)
	must(t, err)
	t.Cleanup(d.Close)
	return d
}

func readFile(t testing.TB, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(text)
}

func zxidBefore(t testing.TB, sample string) int64 {
	t.Helper()
	zxid, err := strconv.ParseInt(strings.TrimSpace(readFile(t, sample, "before.zxid")), 0, 64)
	must(t, err)
	return zxid
}

func copyOf(t testing.TB, version string) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, version))))
	return dir
}

func wantTree(t *testing.T, d *Dir, at Point, want string) *Subtree {
	t.Helper()
	tree, err := d.Load(t.Context(), "/", at)
	must(t, err)
	must(t, tree.Wrong)
	if got := exported(t, tree); got != want {
		t.Errorf("the tree at %v is\n%.3000s\nwant\n%.3000s", at, got, want)
	}
	return tree
}

func wantRefusal(t *testing.T, d *Dir, at Point, text string) {
	t.Helper()
	tree, err := d.Load(t.Context(), "/", at)
	if err == nil {
		err = tree.Wrong
	}
	if !errors.Is(err, ErrBadData) || !strings.Contains(err.Error(), text) {
		t.Errorf("at %v: %v, want %q", at, err, text)
	}
}

// records returns the transactions of logs, without their steps.
func records(t testing.TB, d *Dir, logs ...File) []txn {
	t.Helper()
	var all []txn
	for x, err := range d.transactions(t.Context(), logs) {
		must(t, err)
		all = append(all, *x)
	}
	return all
}

func checkSample(t *testing.T, dir string, hasDigests bool) {
	d := open(t, dir)
	end := wantTree(t, d, Point{}, readFile(t, dir, "end.yaml"))
	if !slices.Equal(end.Quotas, []string{"/app"}) {
		t.Errorf("quotas: %q", end.Quotas)
	}
	before := wantTree(t, d, Point{Zxid: zxidBefore(t, dir)}, readFile(t, dir, "before.yaml"))
	wantTree(t, d, Point{Time: before.At.Time.Add(time.Millisecond)}, readFile(t, dir, "before.yaml"))
	checkDigests(t, d, hasDigests)
	report, err := d.Check(t.Context())
	must(t, err)
	if len(report.Findings) > 0 || report.At != end.At {
		t.Errorf("check: %+v", report)
	}
}

// checkDigests replays from each snapshot. Every transaction after it must match its digest. A failed write
// has none.
func checkDigests(t *testing.T, d *Dir, hasDigests bool) {
	t.Helper()
	for _, f := range d.snapshots {
		base, err := readSnapshot(t.Context(), f, nil)
		must(t, err)
		r, err := startReplay(t.Context(), base, subtreeMatcher("/"))
		must(t, err)
		for x, err := range d.transactions(t.Context(), d.logsAfter(f.Zxid)) {
			must(t, err)
			matched := r.digestsMatched
			r.applyTxn(x)
			if r.firstMismatch != nil || (hasDigests && x.op != wire.OpError && x.zxid >= base.endZxid && r.digestsMatched == matched) {
				t.Fatalf("from %s: %#x does not match: %v", f.Path, x.zxid, r.firstMismatch)
			}
		}
	}
}

func TestTreesEqualTheLiveExports(t *testing.T) {
	for _, s := range samples() {
		t.Run(s.version, func(t *testing.T) { checkSample(t, filepath.Join(samplesDir, s.version), s.hasDigests()) })
	}
}

// TestEverySnapshotLeadsToTheSameTrees compares each zxid, from the snapshot that Load chooses and from none.
func TestEverySnapshotLeadsToTheSameTrees(t *testing.T) {
	testkind.Slow(t)
	for _, s := range samples() {
		d := open(t, filepath.Join(samplesDir, s.version))
		onlyLogs := *d
		onlyLogs.snapshots = nil
		for _, x := range records(t, d, d.logs...) {
			want, err := onlyLogs.Load(t.Context(), "/", Point{Zxid: x.zxid})
			must(t, err)
			wantTree(t, d, Point{Zxid: x.zxid}, exported(t, want))
		}
	}
}

func TestAllNamesOfADirectoryWork(t *testing.T) {
	dir := copyOf(t, "3.6")
	config := filepath.Join(dir, "conf", "zoo.cfg")
	must(t, os.Mkdir(filepath.Dir(config), 0o700))
	must(t, os.WriteFile(config, []byte("# saved on Windows\r\ndataDir = data \r\ndataLogDir="+filepath.ToSlash(dir)+"/datalog\r\n"), 0o600))
	for _, name := range []string{dir, config, dir + "/data," + dir + "/datalog/", dir + "/datalog/version-2," + dir + "/data/version-2"} {
		wantTree(t, open(t, name), Point{}, readFile(t, dir, "end.yaml"))
	}
	wantRefusal(t, open(t, dir+"/data"), Point{}, "no transaction logs found")
}

func TestASingleSnapshotIsATree(t *testing.T) {
	for _, version := range []string{"3.6", "3.8", "3.9"} {
		d := open(t, copyOf(t, version))
		f := d.snapshots[len(d.snapshots)-1]
		renamed := filepath.Join(t.TempDir(), "download")
		must(t, os.WriteFile(renamed, []byte(readFile(t, f.Path)), 0o600))
		for _, name := range []string{f.Path, renamed} {
			tree, err := open(t, name).Load(t.Context(), "/app/secret", Point{})
			must(t, err)
			if got := exported(t, tree); !strings.Contains(got, "digest:ann:") || tree.At.Zxid < f.Zxid {
				t.Errorf("%s at %v:\n%s", name, tree.At, got)
			}
		}
		wantRefusal(t, open(t, f.Path), Point{Zxid: 1}, "before the oldest snapshot")
		wantRefusal(t, open(t, f.Path), Point{Time: time.Now()}, "no logged transaction")
	}
}

func TestUnknownPointsAreRefused(t *testing.T) {
	dir := copyOf(t, "3.9")
	d := open(t, dir)
	all := records(t, d, d.logs...)
	first, last := all[0].point(), all[len(all)-1].point()
	wantRefusal(t, d, Point{Zxid: last.Zxid + 1}, "after the last transaction")
	wantRefusal(t, d, Point{Zxid: 3 << 32}, "after the last transaction")
	wantRefusal(t, d, Point{Zxid: 1<<32 + 9999}, "there is no transaction")
	wantRefusal(t, d, Point{Time: first.Time.Add(-time.Hour)}, "before the oldest")
	if tree, err := d.Load(t.Context(), "/", Point{Zxid: 2 << 32}); err != nil || epochOf(tree.At.Zxid) > 2 {
		t.Errorf("the zxid of an election: %v", err)
	}
	late := wantTree(t, d, Point{Time: last.Time.Add(time.Hour)}, readFile(t, dir, "end.yaml"))
	if !strings.Contains(strings.Join(late.Notes, "\n"), "no transaction after") {
		t.Errorf("notes: %q", late.Notes)
	}
	if _, err := d.Load(t.Context(), "/app/config", Point{}); !errors.Is(err, ops.ErrNoNode) {
		t.Errorf("a deleted znode: %v", err)
	}

	inGap := records(t, d, d.logs[1])[2].point()
	must(t, os.Remove(d.logs[1].Path))
	d = open(t, dir)
	wantRefusal(t, d, Point{Zxid: inGap.Zxid}, "missing")
	wantRefusal(t, d, Point{Time: inGap.Time}, "missing")
	wantTree(t, d, Point{}, readFile(t, dir, "end.yaml"))

	must(t, errors.Join(os.Remove(d.logs[0].Path), os.Remove(d.snapshots[0].Path)))
	wantRefusal(t, open(t, dir), Point{Zxid: first.Zxid}, "before the oldest snapshot")
}

// TestNoMissingLogGoesUnnoticed removes each log but the last, with the snapshots that would replace it. The
// last log of an epoch leaves no gap in the zxids.
func TestNoMissingLogGoesUnnoticed(t *testing.T) {
	testkind.Slow(t)
	for _, s := range samples() {
		for i := range len(open(t, filepath.Join(samplesDir, s.version)).logs) - 1 {
			dir := copyOf(t, s.version)
			d := open(t, dir)
			removeLog(t, d, i)
			d = open(t, dir)
			if tree, err := d.Load(t.Context(), "/", Point{}); err == nil && tree.Wrong == nil {
				t.Errorf("%s without log %d: a tree at %v", s.version, i, tree.At)
			}
			if report, err := d.Check(t.Context()); err != nil || !report.Has(Loss, Fatal) {
				t.Errorf("%s without log %d: %+v, %v", s.version, i, report, err)
			}
		}
	}
}

func removeLog(t *testing.T, d *Dir, i int) {
	t.Helper()
	must(t, os.Remove(d.logs[i].Path))
	removeSnapshotsFrom(t, d, d.logs[i].Zxid)
}

func removeSnapshotsFrom(t *testing.T, d *Dir, zxid int64) {
	t.Helper()
	for _, f := range d.snapshots {
		if f.Zxid >= zxid {
			must(t, os.Remove(f.Path))
		}
	}
}

func TestSpareFilesAreNotNeeded(t *testing.T) {
	dir := copyOf(t, "3.9")
	report, err := open(t, dir).Check(t.Context())
	must(t, err)
	for _, f := range report.Spare {
		must(t, os.Remove(f.Path))
	}
	if d := open(t, dir); len(d.snapshots) != minRetainedSnapshots || len(d.logs) == report.Logs {
		t.Fatalf("left: %v %v", d.snapshots, d.logs)
	}
	for range minRetainedSnapshots {
		d := open(t, dir)
		wantTree(t, d, Point{}, readFile(t, dir, "end.yaml"))
		must(t, os.Remove(d.snapshots[len(d.snapshots)-1].Path))
	}
}

func changes(t *testing.T, d *Dir, f Filter) (ops []string, last Change) {
	t.Helper()
	for c, err := range d.Changes(t.Context(), f) {
		must(t, err)
		ops = append(ops, strings.TrimSpace(c.Op.String()+" "+string(c.Path)))
		last = *c
	}
	return ops, last
}

func TestChangesNameTheCulprit(t *testing.T) {
	for _, s := range samples() {
		dir := filepath.Join(samplesDir, s.version)
		d := open(t, dir)
		want := func(f Filter, lines ...string) Change {
			t.Helper()
			got, last := changes(t, d, f)
			if !slices.Equal(got, lines) {
				t.Errorf("%s, %+v: %q, want %q", s.version, f, got, lines)
			}
			return last
		}
		// The delete in the failed multi is not among them.
		accident := want(Filter{Path: "/app/config"}, "create /app/config", "setData /app/config", "setData /app/config", "delete /app/config")
		want(Filter{Session: accident.Session}, "createSession", "delete /app/config",
			"delete /app/jobs/j-0000000000", "delete /app/jobs/j-0000000001", "delete /app/jobs", "closeSession")
		if end := want(Filter{Path: "/app/owner"}, "create /app/owner", "delete /app/owner"); end.Part != wire.OpCloseSession {
			t.Errorf("%s: %+v", s.version, end)
		}
		want(Filter{Path: "/app/conf"})
		want(Filter{Since: Point{Zxid: zxidBefore(t, dir)}, Until: Point{Zxid: accident.Zxid}}, "setData /app/config", "delete /app/config")
		when := Point{Time: time.UnixMilli(accident.Millis)}
		want(Filter{Path: "/app/config", Since: when, Until: when}, "delete /app/config")
	}
}
