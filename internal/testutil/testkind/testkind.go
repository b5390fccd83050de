// Package testkind lets a test declare its tier and its requirements in its first lines. Each function skips the
// test in the runs that it does not apply to. A test that declares nothing is in the fast tier. It runs on the
// embedded servers, under the race detector, and on Apache ZooKeeper.
//
// The Makefile and scripts/ci configure a run with -short and these environment variables:
//
//	ZOOCTL_TEST_TIER=fast,slow      the tiers to run, or all; the default is fast, or all if -run is given
//	ZOOCTL_TEST_ENGINE=apache       tests use Apache ZooKeeper servers
//	ZOOCTL_TEST_DIST=DIR            the Apache distribution; the default is the installed one
//	ZOOCTL_TEST_APACHE=required     'make tools' has run, so a missing tool is a failure
//	ZOOCTL_TEST_PROGRAMS=required   a missing program, such as zsh or strace, is a failure
//	ZOOCTL_TEST_RESTARTS=required   run the tests marked with [SlowOnApache] on Apache ZooKeeper too
//	ZOOCTL_TEST_CLICKHOUSE=required run the tests marked with [Keeper]
//	ZOOCTL_TEST_REPEATED=skip       skip the tests marked with [Repeated]
//	ZOOCTL_TEST_NIGHTLY=1           randomized and exhaustive tests use their full sample size
package testkind

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	_ "github.com/zooctl/zooctl/internal/testutil/testenv" // isolates the tests from the user's settings
)

// SkipIfShort skips the test in runs with -short, which are 'make race' and 'make apache'. Use it for a test that
// mostly starts processes or copies data, because repeating it there would find nothing new.
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("skipped with -short: 'make test-all' runs it")
	}
}

// SlowOnApache marks a test that repeatedly restarts or partitions its servers, which takes minutes with
// Apache ZooKeeper. Call it in the Test function itself, because 'make apache-slow' finds these tests by
// searching the source.
func SlowOnApache(t testing.TB) {
	t.Helper()
	if onApache() && !required("restarts") {
		t.Skip("slow on Apache ZooKeeper: 'make apache-slow' runs it")
	}
}

// Embedded skips the test unless the run uses zooctl's embedded ZooKeeper servers.
func Embedded(t testing.TB, why string) {
	t.Helper()
	if onApache() {
		t.Skip("needs the embedded servers: " + why)
	}
}

// Apache skips the test unless the run uses Apache ZooKeeper servers.
func Apache(t testing.TB, why string) {
	t.Helper()
	if !onApache() {
		t.Skip("needs Apache ZooKeeper: " + why)
	}
}

// ApacheJars skips the test unless the run uses the jars of Apache ZooKeeper 3.9 or later in ZOOCTL_TEST_DIST. Call
// it in the Test function itself, because 'make apache-sample' finds these tests by searching the source.
func ApacheJars(t testing.TB, why string) {
	t.Helper()
	if !onApache() || os.Getenv("ZOOCTL_TEST_DIST") == "" {
		t.Skip("needs the jars of Apache ZooKeeper 3.9 or later: " + why)
	}
}

// NewestApache skips the test unless the run uses the newest version of Apache ZooKeeper. Use it for a test that
// chooses its own versions, and would only repeat itself in the other runs.
func NewestApache(t testing.TB) {
	t.Helper()
	if !onApache() || filepath.Base(os.Getenv("ZOOCTL_TEST_DIST")) != "zookeeper-3.10" {
		t.Skip("runs only with the tests on Apache ZooKeeper 3.10")
	}
}

// Keeper skips the test unless the run provides a real ClickHouse Keeper, which package testkeeper starts. Call it
// in the Test function itself, because 'make test-clickhouse' finds these tests by searching the source.
func Keeper(t testing.TB) {
	t.Helper()
	if !required("clickhouse") {
		t.Skip("needs ClickHouse Keeper: 'make test-clickhouse' runs it")
	}
}

// Linux skips the test on other systems. feature names the Linux feature that the test needs.
func Linux(t testing.TB, feature string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux: " + feature)
	}
}

// Unix skips the test on Windows. feature names the Unix feature that the test needs, such as sh or signals.
func Unix(t testing.TB, feature string) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("needs Unix: " + feature)
	}
}

// Tools skips the test unless the run provides the tools that 'make tools' installs, such as Java and kazoo.
func Tools(t testing.TB) {
	t.Helper()
	if !required("apache") {
		t.Skip("needs 'make tools': 'make apache' runs it")
	}
}

// Program returns the path of a program that the test needs. If the program is missing, the test is skipped
// locally and fails in CI, which installs every such program.
func Program(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil && (required("apache") || required("programs")) {
		t.Fatal(err)
	}
	if err != nil {
		t.Skipf("needs %s", name)
	}
	return path
}

// PythonWithYAML returns a Python interpreter that has PyYAML installed. If there is none, it skips or fails
// the test as [Program] does.
func PythonWithYAML(t testing.TB) string {
	t.Helper()
	for _, python := range []string{"python3", "/usr/bin/python3"} {
		if exec.Command(python, "-c", "import yaml").Run() == nil {
			return python
		}
	}
	return Program(t, "python3 with PyYAML")
}

// Target skips the test unless it is run by the given Makefile target. Each target sets an environment
// variable: 'make compat' sets ZOOCTL_TEST_COMPAT=required, and 'make test-default-flags' sets
// ZOOCTL_TEST_DEFAULT_FLAGS=required.
func Target(t testing.TB, target string) {
	t.Helper()
	feature := strings.ReplaceAll(strings.TrimPrefix(target, "test-"), "-", "_")
	if !required(feature) {
		t.Skipf("'make %s' runs it", target)
	}
}

// Repeated marks a test that would run identically in two CI steps, so that one step can skip it.
func Repeated(t testing.TB) {
	t.Helper()
	if SkipsRepeated() {
		t.Skip("another part of CI has the same test")
	}
}

// Nightly reports whether 'make nightly' runs the test. Randomized and exhaustive tests use their full sample
// size in that run, and make the same checks on fewer samples otherwise.
func Nightly() bool { return os.Getenv("ZOOCTL_TEST_NIGHTLY") == "1" }

// SkipsRepeated reports whether this run skips the tests marked with [Repeated].
func SkipsRepeated() bool { return os.Getenv("ZOOCTL_TEST_REPEATED") == "skip" }

func onApache() bool { return os.Getenv("ZOOCTL_TEST_ENGINE") == "apache" }

func required(feature string) bool {
	return os.Getenv("ZOOCTL_TEST_"+strings.ToUpper(feature)) == "required"
}
