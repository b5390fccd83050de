package datadir

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// mishap spoils the folder of a server with the sample of 3.9, in a way that a command of Check repairs.
type mishap struct {
	name     string
	severity Severity
	config   string // a further line of zoo.cfg
	script   string // runs in the folder
	do       func(v victim)
}

func mishaps() []mishap {
	const logDir = "dataLogDir=./datalog"
	return []mishap{
		{name: "logs among the snapshots", severity: Fatal, config: logDir, script: "mkdir datalog"},
		{name: "all files in dataLogDir", severity: Fatal, config: logDir, script: "mkdir datalog && mv data/version-2 datalog"},
		{name: "folders swapped", severity: Fatal, config: logDir, script: "mkdir -p datalog/version-2 && mv data/version-2/snap* datalog/version-2"},
		{name: "one level too deep", severity: Loss, script: "mkdir data/data && mv data/version-2 data/data && mkdir data/version-2"},
		{name: "version-2 in version-2", severity: Loss, script: "mv data/version-2 x && mkdir data/version-2 && mv x data/version-2/version-2"},
		{name: "one level too high", severity: Loss, script: "mv data/version-2/* data && rmdir data/version-2"},
		{name: "version-2 renamed", severity: Loss, script: "mv data/version-2 data/version-2.bak"},
		{name: "newest logs misplaced", severity: Loss, script: "mv data/version-2/log.2000000[12]* data"},
		{name: "compressed log", severity: Fatal, script: "gzip data/version-2/log.200000020"},
		{name: "plain snapshot named gz", severity: Fatal, script: "cd data/version-2 && mv snapshot.20000001e x && rm snapshot.* && mv x snapshot.20000001e.gz"},
		{name: "empty last log", severity: Info, do: func(v victim) { v.write(v.nextLog(), "") }},
		{name: "cut log header", severity: Fatal, do: func(v victim) { v.write(v.nextLog(), logMagic) }},
		{name: "cut snapshot", severity: Warning, do: func(v victim) { must(v.t, os.Truncate(v.snapshot, 700)) }},
		{name: "low epoch", severity: Fatal, script: "echo 1 > data/version-2/currentEpoch"},
		{name: "bad checksum before the snapshot", severity: Fatal, do: func(v victim) {
			log := v.logs[len(v.logs)-2]
			v.patch(log.Path, records(v.t, v.Dir, log)[3].offset+50, 0xff)
		}},
	}
}

func runScript(t *testing.T, dir, script string) {
	t.Helper()
	testkind.Unix(t, "sh")
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func check(t *testing.T, name string) *Report {
	t.Helper()
	report, err := open(t, name).Check(t.Context())
	must(t, err)
	return report
}

// followCommand runs the command of a finding, which must be a known hint.
func followCommand(t *testing.T, command string) {
	t.Helper()
	switch program, _, _ := strings.Cut(command, " "); {
	case program == "":
	case program == "mv":
		hinttest.Follow(t, "datadir.renameFile", command)
	case program == "gunzip":
		hinttest.Follow(t, "datadir.unpackLog", command)
	case program == "echo":
		hinttest.Follow(t, "datadir.writeNumber", command)
	case strings.Contains(command, "tail -c"):
		hinttest.Follow(t, "datadir.keepEndOfLog", command)
	default:
		hinttest.Follow(t, "datadir.moveFiles", command)
	}
}

// happenAndRepair spoils the folder, and runs the commands of the findings word for word.
func (m mishap) happenAndRepair(t *testing.T, dir string) {
	config := filepath.Join(dir, "zoo.cfg")
	must(t, os.WriteFile(config, []byte("dataDir=./data\n"+m.config), 0o600))
	if m.do != nil {
		m.do(newVictim(t, filepath.Join(dir, "data")))
	}
	runScript(t, dir, m.script)
	report := check(t, config)
	if len(report.Findings) == 0 || report.Findings[0].Severity != m.severity {
		t.Fatalf("findings: %+v", report.Findings)
	}
	for _, f := range report.Findings {
		followCommand(t, f.Command)
	}
	after := check(t, config)
	if !after.Healthy() || slices.ContainsFunc(after.Findings, func(f Finding) bool { return f.Command != "" }) {
		t.Fatalf("after %+v:\n%+v", report.Findings, after.Findings)
	}
	wantTree(t, open(t, config), Point{}, readFile(t, dir, "end.yaml"))
}

func TestRemediesLoseNothing(t *testing.T) {
	testkind.Slow(t)
	for _, m := range mishaps() {
		t.Run(m.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "it's a $folder")
			must(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
			m.happenAndRepair(t, dir)
		})
	}
}

func TestApacheHasAllDataAfterEachRemedy(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	for _, version := range []string{"3.8", "3.9"} {
		for _, m := range mishaps() {
			t.Run(version+"/"+m.name, func(t *testing.T) {
				server := newServers(t, version, 1, 100_000)[0]
				server.Config = append(server.Config, m.config)
				must(t, os.CopyFS(server.Dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
				m.happenAndRepair(t, server.Dir)
				start(t, server)
				if got := dial(t, server).export(); got != readFile(t, server.Dir, "end.yaml") {
					t.Errorf("the server has\n%s", got)
				}
			})
		}
	}
}

// damageAndCut spoils the last record but one, follows the remedy, and returns the tree that it has promised.
func damageAndCut(t *testing.T, dir string) string {
	v := newVictim(t, dir)
	kept := Point{Zxid: v.tail[len(v.tail)-3].zxid}
	tree, err := v.Load(t.Context(), "/", kept)
	must(t, err)
	promised := exported(t, tree)
	v.patch(v.log, v.fromEnd(2)+50, 0xff)
	remedy := check(t, dir).Findings[0].Remedy
	if !strings.HasSuffix(remedy, "loses all after "+kept.String()) {
		t.Errorf("the remedy: %s", remedy)
	}
	hinttest.Follow(t, "datadir.cutLog", remedy)
	return promised
}

func TestCuttingALogLosesOnlyWhatTheRemedySays(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "it's a $folder")
	must(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9", "data"))))
	promised := damageAndCut(t, dir)
	if report := check(t, dir); !report.Healthy() {
		t.Errorf("%+v", report.Findings)
	}
	wantTree(t, open(t, dir), Point{}, promised)
}

func TestApacheStartsAfterALogIsCut(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	for _, version := range []string{"3.8", "3.9"} {
		server := newServers(t, version, 1, 100_000)[0]
		must(t, os.CopyFS(server.Dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
		promised := damageAndCut(t, server.DataDir())
		start(t, server)
		if got := dial(t, server).export(); got != promised {
			t.Errorf("%s has\n%s", version, got)
		}
	}
}

func TestCheckJudgesByTheSettings(t *testing.T) {
	const members = "server.1=a:1:2\nserver.2=b:1:2\n"
	for name, c := range map[string]struct {
		config, script string
		severity       Severity
		problem        string
	}{
		"no myid":               {members, "", Fatal, "needs its id"},
		"foreign myid":          {members, "echo 7 > data/myid", Fatal, "none of the members 1, 2"},
		"right myid":            {members, "echo 2 > data/myid", "", ""},
		"trusted empty":         {"snapshot.trust.empty=true", "rm data/version-2/snap*", "", ""},
		"trusted by a flag":     {"", "rm data/version-2/snap*; echo 'JVMFLAGS=-Dzookeeper.snapshot.trust.empty=true' > java.env", "", ""},
		"trusted and purged":    {"snapshot.trust.empty=true", "rm data/version-2/snap* data/version-2/log.100000001", Loss, "rest of its logs"},
		"small buffer":          {"", "echo 'SERVER_JVMFLAGS=-Djute.maxbuffer=0x10' > zookeeper-env.sh", Fatal, "jute.maxbuffer"},
		"buffer in a comment":   {"jute.maxbuffer=16", "echo '# -Djute.maxbuffer=16' > java.env", "", ""},
		"newer data beside":     {"", "cp -R data/version-2 data/backup; rm data/version-2/*.[12]*; echo 0 > data/version-2/currentEpoch", Warning, "ignores these files"},
		"an older copy is fine": {"", "cp -R data/version-2 data/version-2.bak", Info, "older files"},
	} {
		dir := copyOf(t, "3.9")
		must(t, os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte("dataDir=data\n"+c.config), 0o600))
		runScript(t, dir, c.script)
		findings := check(t, filepath.Join(dir, "zoo.cfg")).Findings
		if worst := append(findings, Finding{})[0]; worst.Severity != c.severity || !strings.Contains(worst.Problem, c.problem) {
			t.Errorf("%s: %+v", name, findings)
		}
	}
}

func TestFilesThatRootHasRestoredAreFound(t *testing.T) {
	testkind.Unix(t, "owners of files")
	dir := copyOf(t, "3.9")
	const user = 4711
	if err := os.Chown(filepath.Join(dir, "data"), user, -1); err != nil {
		t.Skip("only root can give files away:", err)
	}
	must(t, os.Chmod(filepath.Join(dir, "data", versionDir), 0o700))
	report := check(t, dir)
	if !report.Has(Warning) || !strings.Contains(report.Findings[0].Problem, fmt.Sprint(user)) {
		t.Fatalf("%+v", report.Findings)
	}
	hinttest.Follow(t, "datadir.giveToUser", report.Findings[0].Command)
	if report := check(t, dir); len(report.Findings) > 0 {
		t.Errorf("%+v", report.Findings)
	}
}

// The follower has missed the end of the first epoch, and got a snapshot that is named like the second.
func TestSnapshotOfANewLeaderShowsAGap(t *testing.T) {
	for _, script := range []string{"", "rm log.2* snapshot.20000001*"} {
		dir := filepath.Join(copyOf(t, "3.9"), "data", versionDir)
		d := open(t, dir)
		inGap := records(t, d, d.logs[3])[0].point()
		runScript(t, dir, "mv snapshot.100000033 snapshot.200000000; rm log.100000031; "+script)
		d = open(t, dir)
		var gaps int
		for _, err := range d.Changes(t.Context(), Filter{}) {
			if bad, ok := errors.AsType[*Damage](err); ok && bad.MayHideTxns() {
				gaps++
			}
		}
		if gaps != 1 {
			t.Errorf("%d gaps", gaps)
		}
		wantRefusal(t, d, Point{Time: inGap.Time}, "missing")
	}
}

func TestMisplacedFilesAreFoundByTheirContentAndMovedBack(t *testing.T) {
	for _, m := range []mishap{
		{name: "a log that begins before the snapshot", severity: Loss, script: "cd data; mkdir old; mv version-2/log.200000012 old; mv version-2/log.200000020 old"},
		{name: "the newest log", severity: Loss, script: "mv data/version-2/log.200000020 data"},
		{name: "a log in the middle", severity: Loss, script: "rm data/version-2/snapshot.20000001e; mv data/version-2/log.200000012 data"},
		{name: "a log and its snapshot", severity: Loss, script: "cd data; mv version-2/log.2000000[12]* version-2/snapshot.20000001e ."},
		{name: "all snapshots", severity: Fatal, script: "mv data/version-2/snapshot.* data"},
	} {
		t.Run(m.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "it's a $folder")
			must(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
			m.happenAndRepair(t, dir)
		})
	}
}

func TestALogIsNotOlderBecauseItsNameIs(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9", "data"))))
	runScript(t, dir, "rm version-2/log.200000020; mv version-2/log.200000012 .")
	report := check(t, dir)
	i := slices.IndexFunc(report.Findings, func(f Finding) bool { return f.File == dir })
	if i < 0 || report.Findings[i].Severity != Loss || report.Findings[i].Command == "" {
		t.Errorf("%+v", report.Findings)
	}
}
