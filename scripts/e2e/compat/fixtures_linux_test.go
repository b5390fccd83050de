package compat

import (
	"context"
	"encoding/xml"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const firstWithFixtures release = "77963e77"

// zooctl ships plugins for pytest and JUnit. This test runs the last release's tests for those plugins against the
// current executable and plugins. Nightly CI adds older releases, and tries the old plugins with the current
// executable.
func TestReleasedPytestAndJUnitSuitesPassWithCurrentZooctl(t *testing.T) {
	all := releases(t)
	needHistory(t)
	t.Parallel()

	first := len(all) - 1
	if testkind.Nightly() {
		first = slices.Index(all, firstWithFixtures)
	}

	for _, r := range all[first:] {
		source := unpackRelease(t, r)
		plugins := map[string]string{"current": absolute(t, root)}
		if testkind.Nightly() {
			plugins["released"] = source
		}

		for name, tree := range plugins {
			t.Run(string(r)+"/pytest/"+name, func(t *testing.T) { checkPytest(t, source, tree) })
			t.Run(string(r)+"/JUnit/"+name, func(t *testing.T) { checkJUnit(t, source, tree) })
		}
	}
}

// checkPytest runs the Python tests of an earlier zooctl release. Both string arguments are paths of zooctl source
// trees: "released" supplies the tests, and "plugin" supplies the pytest plugin that the tests use.
func checkPytest(t *testing.T, released, plugin string) {
	dir := exampleProject(t, released, `\.py$`)
	require.NoError(t, os.CopyFS(dir, os.DirFS(released+"/localcluster/python/tests")))
	require.NoError(t, os.CopyFS(dir+"/pytest_zooctl", os.DirFS(plugin+"/localcluster/python/pytest_zooctl")))
	// Skip the Python test waits_to_be_killed, which blocks until it is killed.
	runSuite(t, dir, "results.xml", absolute(t, root+"/.cache/fixtures/bin/python"), "-m", "pytest", "-p", "pytest_zooctl.plugin",
		"-W", "error", "--strict-markers", "--tb=short", "--junitxml=results.xml", "-k", "not waits_to_be_killed")
}

var extensionDependency = regexp.MustCompile(`(?s)<dependency>\s*<groupId>io\.github\.zooctl<.*?</dependency>`)

// springDependencies lists the Maven dependencies that the Spring tests of earlier zooctl releases need.
const springDependencies = `
<dependency><groupId>org.springframework</groupId><artifactId>spring-context</artifactId><version>5.3.39</version></dependency>
<dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>5.3.39</version></dependency>`

// junitParallel configures JUnit to run tests in parallel, because some Java tests of earlier releases wait for each
// other.
const junitParallel = `junit.jupiter.execution.parallel.enabled=true
junit.jupiter.execution.parallel.config.strategy=fixed
junit.jupiter.execution.parallel.config.fixed.parallelism=4
`

// checkJUnit runs the Java tests of an earlier zooctl release. Both string arguments are paths of zooctl source trees:
// "released" supplies the tests, and "plugin" supplies the JUnit extension that the tests use.
func checkJUnit(t *testing.T, released, plugin string) {
	dir := exampleProject(t, released, `\.java$|^pom\.xml$`)
	writeFile(t, dir+"/pom.xml", extensionDependency.ReplaceAllString(readFile(t, dir+"/pom.xml"), springDependencies))
	require.NoError(t, os.CopyFS(dir+"/src/test", os.DirFS(released+"/localcluster/java/src/test")))
	require.NoError(t, os.CopyFS(dir+"/src/test", os.DirFS(plugin+"/localcluster/java/src/main")))
	writeFile(t, dir+"/src/test/resources/junit-platform.properties", junitParallel)
	runSuite(t, dir, "target/surefire-reports/*.xml", "mvn", "-q", "-B", "test")
}

// namedCodeBlock matches a file name in backquotes followed by a fenced Markdown code block, and captures both.
var namedCodeBlock = regexp.MustCompile("(?s)`([\\w./-]+)`:\n\n```\\w+\n(.*?)```")

// exampleProject returns a new directory that contains example files extracted from zooctl's manual. The manual comes
// from the given source tree. The regular expression selects the files by name, for example `\.py$`.
func exampleProject(t *testing.T, source, expression string) string {
	dir, wanted, found := t.TempDir(), regexp.MustCompile(expression), false
	for _, page := range filesIn(t, source, manualPages) {
		for _, block := range namedCodeBlock.FindAllStringSubmatch(page, -1) {
			if wanted.MatchString(block[1]) {
				writeFile(t, filepath.Join(dir, block[1]), block[2])
				found = true
			}
		}
	}
	if !found {
		t.Fatalf("the manual has no example file that matches %s", expression)
	}
	return dir
}

// isolatedEnv returns an environment without the user's zooctl settings and state.
func isolatedEnv(t *testing.T) []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "ZOOCTL_") })
	dir := t.TempDir()
	return append(env, "XDG_CONFIG_HOME="+dir, "XDG_STATE_HOME="+dir, "XDG_CACHE_HOME="+dir)
}

var (
	// Some pytest and JUnit tests fail on purpose, to exercise failure reporting. These patterns match their names and
	// their expected error messages.
	failsOnPurpose  = regexp.MustCompile(`^(test_)?fails`)
	intendedFailure = regexp.MustCompile(`never fired|NoNode(Error|Exception)|IllegalStateException outage`)
)

// runSuite runs pytest or Maven in dir, and reads the results from the JUnit XML files that match the glob "reports".
// Tests whose names start with "fails" or "test_fails" must fail. All others must pass.
func runSuite(t *testing.T, dir, reports, runner string, args ...string) {
	program, err := exec.LookPath("zooctl") // TestMain has put the current build first on the PATH
	require.NoError(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	c := exec.CommandContext(ctx, runner, args...)
	c.Dir, c.WaitDelay = dir, 10*time.Second
	c.Env = append(isolatedEnv(t), "ZOOCTL_BIN="+program, "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData")
	out, err := c.CombinedOutput()

	cases := readReports(t, filepath.Join(dir, reports))
	for _, c := range cases {
		var problems string
		for _, p := range slices.Concat(c.Failures, c.Errors, c.Skips) {
			problems += p.Type + " " + p.Message + "\n"
		}
		if mustFail := failsOnPurpose.MatchString(c.Name); mustFail && !intendedFailure.MatchString(problems) {
			t.Errorf("%s: got %q, want a failure that matches %s", c.Name, problems, intendedFailure)
		} else if !mustFail && problems != "" {
			t.Errorf("%s did not pass: %s", c.Name, problems)
		}
	}

	assert.NotEmpty(t, cases, "test cases in the reports")
	assert.Equal(t, 1, c.ProcessState.ExitCode(), "exit code of %s", runner) // some tests fail on purpose
	if t.Failed() {
		t.Fatalf("%s finished with %v and printed:\n%s", runner, err, out)
	}
	t.Logf("%d tests", len(cases))
}

type testCase struct {
	Name     string        `xml:"name,attr"`
	Failures []testProblem `xml:"failure"`
	Errors   []testProblem `xml:"error"`
	Skips    []testProblem `xml:"skipped"`
}

type testProblem struct {
	Type    string `xml:"type,attr"`
	Message string `xml:"message,attr"`
}

func readReports(t *testing.T, glob string) (all []testCase) {
	files, err := filepath.Glob(glob)
	require.NoError(t, err)
	for _, file := range files {
		var report struct {
			Maven  []testCase `xml:"testcase"`
			Pytest []testCase `xml:"testsuite>testcase"`
		}
		require.NoError(t, xml.Unmarshal([]byte(readFile(t, file)), &report))
		all = slices.Concat(all, report.Maven, report.Pytest)
	}
	return all
}
