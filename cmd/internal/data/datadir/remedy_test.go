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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// repairCase describes damage to a ZooKeeper 3.9 data directory for which Check suggests a repair command.
type repairCase struct {
	name     string
	severity Severity
	config   string // an extra line for zoo.cfg
	script   string // shell commands that damage the files; run in the server's directory
	do       func(v damagedDir)
}

func repairCases() []repairCase {
	const logDir = "dataLogDir=./datalog"
	return []repairCase{
		{name: "logs among the snapshots", severity: Fatal, config: logDir, script: "mkdir datalog"},
		{name: "all files in dataLogDir", severity: Fatal, config: logDir, script: "mkdir datalog && mv data/version-2 datalog"},
		{name: "directories swapped", severity: Fatal, config: logDir, script: "mkdir -p datalog/version-2 && mv data/version-2/snap* datalog/version-2"},
		{name: "one level too deep", severity: Loss, script: "mkdir data/data && mv data/version-2 data/data && mkdir data/version-2"},
		{name: "version-2 in version-2", severity: Loss, script: "mv data/version-2 x && mkdir data/version-2 && mv x data/version-2/version-2"},
		{name: "one level too high", severity: Loss, script: "mv data/version-2/* data && rmdir data/version-2"},
		{name: "version-2 renamed", severity: Loss, script: "mv data/version-2 data/version-2.bak"},
		{name: "newest logs misplaced", severity: Loss, script: "mv data/version-2/log.2000000[12]* data"},
		{name: "compressed log", severity: Fatal, script: "gzip data/version-2/log.200000020"},
		{name: "plain snapshot named gz", severity: Fatal, script: "cd data/version-2 && mv snapshot.20000001e x && rm snapshot.* && mv x snapshot.20000001e.gz"},
		{name: "empty last log", severity: Info, do: func(v damagedDir) { v.write(v.nextLog(), "") }},
		{name: "truncated log header", severity: Fatal, do: func(v damagedDir) { v.write(v.nextLog(), logMagic) }},
		{name: "truncated snapshot", severity: Warning, do: func(v damagedDir) { require.NoError(v.t, os.Truncate(v.snapshot, 700)) }},
		{name: "low epoch", severity: Fatal, script: "echo 1 > data/version-2/currentEpoch"},
		{name: "bad checksum before the snapshot", severity: Fatal, do: func(v damagedDir) {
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
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "running %q: %s", script, out)
}

func checkDir(t *testing.T, name string) *Report {
	t.Helper()
	report, err := open(t, name).Check(t.Context())
	require.NoError(t, err)
	return report
}

// followCommand runs a shell command that Check suggested as a repair. It fails the test if it does not recognize the
// command.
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

// damageAndRepair damages the directory, runs the suggested commands verbatim, and checks that no data is lost.
func (c repairCase) damageAndRepair(t *testing.T, dir string) {
	config := filepath.Join(dir, "zoo.cfg")
	require.NoError(t, os.WriteFile(config, []byte("dataDir=./data\n"+c.config), 0o600))
	if c.do != nil {
		c.do(newDamagedDir(t, filepath.Join(dir, "data")))
	}
	runScript(t, dir, c.script)

	report := checkDir(t, config)
	require.NotEmpty(t, report.Findings, "findings before the repair: Findings")
	require.Equal(t, c.severity, report.Findings[0].Severity, "findings before the repair: Severity")

	for _, f := range report.Findings {
		followCommand(t, f.Command)
	}

	after := checkDir(t, config)
	require.True(t, after.Healthy(), "want a healthy directory after repairing %+v, got %+v", report.Findings, after.Findings)
	for _, f := range after.Findings {
		require.Empty(t, f.Command, "command suggested after the repair")
	}
	assertTree(t, open(t, config), Point{}, readFile(t, dir, "end.yaml"))
}

func TestSuggestedDataDirRepairsLoseNoData(t *testing.T) {
	testkind.Slow(t)
	for _, m := range repairCases() {
		t.Run(m.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "it's a $folder")
			require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
			m.damageAndRepair(t, dir)
		})
	}
}

func TestZooKeeperStartsWithAllDataAfterDataDirIsRepaired(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)

	for _, version := range []string{"3.8", "3.9"} {
		for _, m := range repairCases() {
			t.Run(version+"/"+m.name, func(t *testing.T) {
				server := newServers(t, version, 1, 100_000)[0]
				server.Config = append(server.Config, m.config)
				require.NoError(t, os.CopyFS(server.Dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))

				m.damageAndRepair(t, server.Dir)
				start(t, server)
				assert.Equal(t, readFile(t, server.Dir, "end.yaml"), dial(t, server).export(), "the server's tree after the repair")
			})
		}
	}
}

// damageAndTruncate corrupts the second-to-last log record and runs the repair that Check suggests. It returns an
// export of the tree as it was just before the corrupted record.
func damageAndTruncate(t *testing.T, dir string) string {
	v := newDamagedDir(t, dir)
	kept := Point{Zxid: v.tail[len(v.tail)-3].zxid}
	tree, err := v.Load(t.Context(), "/", kept)
	require.NoError(t, err)
	promised := exported(t, tree)

	v.patch(v.log, v.fromEnd(2)+50, 0xff)
	remedy := checkDir(t, dir).Findings[0].Remedy
	if !strings.HasSuffix(remedy, "loses all after "+kept.String()) {
		t.Errorf("got the remedy %q, want it to end with the last preserved zxid, %v", remedy, kept)
	}

	hinttest.Follow(t, "datadir.cutLog", remedy)
	return promised
}

func TestSuggestedLogTruncationKeepsAllTransactionsBeforeTheCorruptRecord(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "it's a $folder")
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9", "data"))))
	promised := damageAndTruncate(t, dir)
	report := checkDir(t, dir)
	assert.True(t, report.Healthy(), "want a healthy directory after the repair, got %+v", report.Findings)
	assertTree(t, open(t, dir), Point{}, promised)
}

func TestZooKeeperStartsAfterCorruptLogIsTruncatedAsSuggested(t *testing.T) {
	testkind.SlowOnApache(t)
	needServers(t)
	for _, version := range []string{"3.8", "3.9"} {
		server := newServers(t, version, 1, 100_000)[0]
		require.NoError(t, os.CopyFS(server.Dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
		promised := damageAndTruncate(t, server.DataDir())
		start(t, server)
		assert.Equal(t, promised, dial(t, server).export(), "tree on ZooKeeper %s after the repair", version)
	}
}

func TestCheckReportsMismatchesBetweenDataDirAndServerConfiguration(t *testing.T) {
	testkind.Slow(t)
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
		dir := copySample(t, "3.9")
		require.NoError(t, os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte("dataDir=data\n"+c.config), 0o600))
		runScript(t, dir, c.script)

		findings := checkDir(t, filepath.Join(dir, "zoo.cfg")).Findings
		worst := append(findings, Finding{})[0]
		assert.Equal(t, c.severity, worst.Severity, "Check, %s: Severity", name)
		assert.Contains(t, worst.Problem, c.problem, "Check, %s: Problem", name)
	}
}

func TestCheckReportsFilesWithWrongOwner(t *testing.T) {
	testkind.Unix(t, "owners of files")
	dir := copySample(t, "3.9")

	const user = 4711
	if err := os.Chown(filepath.Join(dir, "data"), user, -1); err != nil {
		t.Skip("only root can change a file's owner:", err)
	}
	require.NoError(t, os.Chmod(filepath.Join(dir, "data", versionDir), 0o700))

	report := checkDir(t, dir)
	require.True(t, report.Has(Warning), "want a warning about the owner, got %+v", report.Findings)
	require.Contains(t, report.Findings[0].Problem, fmt.Sprint(user), "want a warning about the owner, got %+v: Problem", report.Findings)

	hinttest.Follow(t, "datadir.giveToUser", report.Findings[0].Command)
	assert.Empty(t, checkDir(t, dir).Findings, "Check: Findings")
}

// The test simulates a follower that missed the end of epoch 1 and caught up by receiving a snapshot at the start of
// epoch 2. The missed transactions are therefore absent from the follower's logs.
func TestGapInFollowerTransactionLogIsReported(t *testing.T) {
	for _, script := range []string{"", "rm log.2* snapshot.20000001*"} {
		dir := filepath.Join(copySample(t, "3.9"), "data", versionDir)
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
		assert.Equal(t, 1, gaps, "gaps reported by Changes")

		assertLoadFails(t, d, Point{Time: inGap.Time}, "missing")
	}
}

func TestSuggestedRepairMovesMisplacedLogsAndSnapshotsBack(t *testing.T) {
	for _, m := range []repairCase{
		{name: "a log that begins before the snapshot", severity: Loss, script: "cd data; mkdir old; mv version-2/log.200000012 old; mv version-2/log.200000020 old"},
		{name: "the newest log", severity: Loss, script: "mv data/version-2/log.200000020 data"},
		{name: "a log in the middle", severity: Loss, script: "rm data/version-2/snapshot.20000001e; mv data/version-2/log.200000012 data"},
		{name: "a log and its snapshot", severity: Loss, script: "cd data; mv version-2/log.2000000[12]* version-2/snapshot.20000001e ."},
		{name: "all snapshots", severity: Fatal, script: "mv data/version-2/snapshot.* data"},
	} {
		t.Run(m.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "it's a $folder")
			require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9"))))
			m.damageAndRepair(t, dir)
		})
	}
}

// The test moves a transaction log out of the version-2 directory, where ZooKeeper looks for logs. No snapshot covers
// the transactions in that log, so a server would lose them.
func TestCheckReportsMisplacedTransactionLogAsDataLoss(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9", "data"))))
	runScript(t, dir, "rm version-2/log.200000020; mv version-2/log.200000012 .")

	report := checkDir(t, dir)
	i := slices.IndexFunc(report.Findings, func(f Finding) bool { return f.File == dir })
	require.NotEqual(t, -1, i, "want a finding for %s, got %+v", dir, report.Findings)
	assert.Equal(t, Loss, report.Findings[i].Severity, "severity of the misplaced log")
	assert.NotEmpty(t, report.Findings[i].Command, "suggested repair")
}
