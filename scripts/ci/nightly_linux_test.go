package ci_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// stubMake records each target with its settings and its niceness relative to the script. The target in $FAIL fails.
const stubMake = `#!/bin/sh
mkdir running || echo "$1 overlaps another target" >>calls
echo "$1 nightly=$ZOOCTL_TEST_NIGHTLY repeated=$ZOOCTL_TEST_REPEATED programs=$ZOOCTL_TEST_PROGRAMS nice=$(($(nice) - BASE_NICENESS))" >>calls
rmdir running
[ "$1" != "$FAIL" ]
`

// scheduleRun is the result of schedule.sh.
type scheduleRun struct {
	calls  []string // the lines that stubMake has recorded
	output string
	code   int
}

// runSchedule runs a copy of schedule.sh with a stub for make, in which the target named failing fails.
func runSchedule(t *testing.T, failing string, args ...string) scheduleRun {
	t.Helper()
	dir := t.TempDir()
	scripts := filepath.Join(dir, "scripts", "ci")
	require.NoError(t, os.MkdirAll(scripts, 0o700))
	for name, text := range map[string]string{
		"schedule.sh": string(must.Get(os.ReadFile("schedule.sh"))(t)),
		"count.sh":    "#!/bin/sh\n",
		"make":        stubMake,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(scripts, name), []byte(text), 0o700))
	}

	cmd := exec.Command("sh", append([]string{"-ec", `BASE_NICENESS=$(nice) exec "$0" "$@"`, scripts + "/schedule.sh"}, args...)...)
	cmd.Env = []string{"PATH=" + scripts + ":" + os.Getenv("PATH"), "FAIL=" + failing}
	output, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "starting schedule.sh: %v", err)

	run := scheduleRun{output: string(output), code: cmd.ProcessState.ExitCode()}
	calls, _ := os.ReadFile(filepath.Join(dir, "calls")) // the file is missing if make was never called
	for line := range strings.Lines(string(calls)) {
		run.calls = append(run.calls, strings.TrimSpace(line))
	}
	return run
}

// nightlyCalls returns the lines that stubMake should record for a nightly run of the targets.
func nightlyCalls(targets ...string) []string {
	calls := []string{"tools nightly= repeated= programs= nice=0"}
	for _, target := range targets {
		repeated := ""
		if strings.HasPrefix(target, "apache-3.") {
			repeated = "skip"
		}
		calls = append(calls, target+" nightly=1 repeated="+repeated+" programs=required nice=0")
	}
	return calls
}

// nightlyGroup is a line of the table in schedule.sh.
type nightlyGroup struct {
	name    string
	targets []string
}

func nightlyGroups(t *testing.T) (groups []nightlyGroup) {
	t.Helper()
	table := findAll(t, "schedule.sh", `nightly_groups='\n([^']+)'`)
	require.Len(t, table, 1, "definitions of nightly_groups")

	for line := range strings.Lines(table[0]) {
		words := strings.Fields(line)
		groups = append(groups, nightlyGroup{words[0], words[1:]})
	}
	return groups
}

func nightlyTargets(t *testing.T) (targets []string) {
	t.Helper()
	for _, g := range nightlyGroups(t) {
		targets = append(targets, g.targets...)
	}
	return targets
}

func TestGitHubWorkflowHasAJobForEachNightlyGroup(t *testing.T) {
	var want []string
	for _, g := range nightlyGroups(t) {
		want = append(want, g.name)
	}

	jobs := findAll(t, root+".github/workflows/ci.yml", `targets: nightly (.*) \}`)
	assert.ElementsMatch(t, want, jobs, "nightly groups of the GitHub workflow")
}

func TestNightlyTargetsExistAndBelongToOneGroup(t *testing.T) {
	const ruleName = `(?m)^([a-z][a-z0-9.%-]*):`
	rules := append(findAll(t, root+"Makefile", ruleName), findAll(t, "ci.mk", ruleName)...)
	seen := map[string]bool{}
	for _, target := range nightlyTargets(t) {
		builds := func(rule string) bool { return must.Get(filepath.Match(strings.ReplaceAll(rule, "%", "*"), target))(t) }
		assert.True(t, slices.ContainsFunc(rules, builds), "whether the Makefile or ci.mk has a rule for %s", target)
		assert.False(t, seen[target], "whether an earlier group also has %s", target)
		seen[target] = true
	}
}

func TestNightlyGroupRunsOnlyItsOwnTargets(t *testing.T) {
	for _, g := range nightlyGroups(t) {
		run := runSchedule(t, "", "nightly", g.name)
		assert.Zero(t, run.code, "exit code of group %s:\n%s", g.name, run.output)
		assert.Equal(t, nightlyCalls(g.targets...), run.calls, "calls of make in group %s", g.name)
	}
}

func TestNightlyRunsAllGroupsInTurnDespiteAFailure(t *testing.T) {
	groups := nightlyGroups(t)
	run := runSchedule(t, groups[0].targets[0], "nightly")

	assert.Equal(t, 1, run.code, "exit code of schedule.sh:\n%s", run.output)
	assert.Equal(t, nightlyCalls(nightlyTargets(t)...), run.calls, "calls of make")
	assert.Contains(t, run.output, "=== group "+groups[0].name+" FAILED: ", "output of schedule.sh")
	assert.Contains(t, run.output, "=== group "+groups[1].name+" passed: ", "output of schedule.sh")
}

func TestNightlyRejectsUnknownGroupBeforeRunningAnything(t *testing.T) {
	known := nightlyGroups(t)[0].name
	for _, unknown := range []string{"typo", ""} {
		run := runSchedule(t, "", "nightly", known, unknown)
		assert.Equal(t, 64, run.code, "exit code for the group %q", unknown)
		assert.Empty(t, run.calls, "calls of make for the group %q", unknown)
		assert.Contains(t, run.output, "the groups are: "+known+" ", "output for the group %q", unknown)
	}
}
