package ci_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testinput"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

const root = "../../"

// findAll returns the first submatch of each match of pattern in a file.
func findAll(t *testing.T, file, pattern string) (found []string) {
	t.Helper()
	for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(must.Get(os.ReadFile(file))(t), -1) {
		found = append(found, string(match[1]))
	}
	return found
}

// findTests returns the output of find-tests.sh.
func findTests(t *testing.T, args ...string) string {
	t.Helper()
	testinput.Packages(t)
	testinput.Files(t, root+"scripts/e2e/fixtures/testdata", root+"scripts/e2e/mutants/testdata") // they have tests too

	return string(must.Get(exec.Command("./find-tests.sh", args...).Output())(t))
}

// alternatives expands a pattern such as "Test(A|B).*" into "TestA.*" and "TestB.*".
func alternatives(pattern string) (all []string) {
	prefix, rest, _ := strings.Cut(pattern, "(")
	group, suffix, _ := strings.Cut(rest, ")")
	for alternative := range strings.SplitSeq(group, "|") {
		all = append(all, prefix+alternative+suffix)
	}
	return all
}

// 'go test' ignores a pattern that matches nothing, so renaming a test could silently remove it from a CI step.
func TestEveryRunPatternInCIAndDocsMatchesAnExistingTest(t *testing.T) {
	names := strings.Fields(findTests(t, "^func Test"))
	for _, file := range must.Get(filepath.Glob(root + "cmd/internal/*/testdata/script/*.txtar"))(t) {
		names = append(names, "TestScript/cli/"+strings.TrimSuffix(filepath.Base(file), ".txtar"))
	}

	check := func(file, finder, anchor string) {
		patterns := findAll(t, root+file, finder)
		require.NotEmpty(t, patterns, "test patterns in %s", file)
		for _, pattern := range patterns {
			for _, alternative := range alternatives(strings.ReplaceAll(pattern, "$$", "$")) {
				if !slices.ContainsFunc(names, regexp.MustCompile("^"+alternative+anchor).MatchString) {
					t.Errorf("%s: the pattern %s matches no test, want at least one", file, alternative)
				}
			}
		}
	}

	for _, file := range []string{
		"Makefile", "scripts/ci/ci.mk", "scripts/ci/apache.sh", "scripts/bench/README.md", "CONTRIBUTING.md", "docs/development/testing.md",
	} {
		check(file, `run[ =]'?\^?(Test[\w(|)$]+)`, "")
	}
	check("scripts/ci/check-command.sh", `[(|^](Test\w+)`, "")
	for _, file := range []string{"scripts/platforms/macos.txt", "scripts/platforms/windows.txt"} {
		check(file, `(?m)^(?:wine )?(?:test|without) (\S+)`, "$")
	}
}

// A contributor who runs only 'make test' must learn about a missing table entry.
func TestChecksForMissingTableEntriesAreInTheFastTier(t *testing.T) {
	const prefix = "TestEveryCommandIsListedIn"
	checks := findTests(t, "^func "+prefix)
	marked := findTests(t, "testkind[.](Slow|Timed|Target)[(]", "cmd", "recipes")

	for check := range strings.Lines(checks) {
		if strings.Contains(marked, check) {
			t.Errorf("%s has a tier mark, want it in the fast tier", strings.TrimSpace(check))
		}
	}
}

func TestGitHubWorkflowRunsTheSameMakeTargetsAsLocalCI(t *testing.T) {
	function := findAll(t, "schedule.sh", `(?s)each_change\(\) \{(.*?)\n\}`)
	require.Len(t, function, 1, "definitions of each_change")
	var want []string
	for _, match := range regexp.MustCompile(`part (\S+)`).FindAllStringSubmatch(function[0], -1) {
		want = append(want, match[1])
	}
	jobs := findAll(t, root+".github/workflows/ci.yml", `name: .*, targets: (.*) \}`)
	assert.ElementsMatch(t, want, strings.Fields(strings.Join(jobs, " ")), "targets of the GitHub workflow")
}

func TestWorkflowsUseOneVersionOfEachAction(t *testing.T) {
	versions := map[string]string{}
	for _, file := range must.Get(filepath.Glob(root + ".github/workflows/*.yml"))(t) {
		for _, use := range findAll(t, file, `uses: (\S+@.+)`) {
			action, version, _ := strings.Cut(use, "@")
			repository := strings.Join(strings.Split(action, "/")[:2], "/")
			if versions[repository] == "" {
				versions[repository] = version
			}
			assert.Equal(t, versions[repository], version, "version of %s in %s", action, file)
		}
	}
}

func TestCleanupScriptKillsProcessLeftRunningByCommand(t *testing.T) {
	testinput.Files(t, "kill-leftovers.sh")
	variable := "LEFTOVER=" + t.TempDir()
	cmd := exec.Command("./kill-leftovers.sh", "env", "-i", variable, "sh", "-ec", "setsid sleep 600 >/dev/null 2>&1 & exit 3")
	output, err := cmd.CombinedOutput()
	require.EqualError(t, err, "exit status 3", "result of kill-leftovers.sh")
	assert.Contains(t, string(output), "killing process", "output of kill-leftovers.sh")
	testwait.Until(t, "the leftover process has exited", func() bool { return testproc.WithEnvironment(variable) == nil })
}
