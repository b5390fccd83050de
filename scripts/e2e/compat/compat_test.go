package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

const (
	root    = "../../.."
	records = root + "/testdata/released"
)

// release identifies a zooctl release by its Git commit hash.
type release string

func (r release) file(name string) string { return filepath.Join(records, string(r), name) }

// releases returns all zooctl releases, oldest first. It skips the test unless the test was started by 'make compat'.
func releases(t *testing.T) []release {
	t.Helper()
	testkind.Target(t, "compat")
	var all []release
	for commit := range strings.FieldsSeq(readFile(t, records+"/order.txt")) {
		all = append(all, release(commit))
	}
	if all == nil {
		t.Fatal("no release is recorded")
	}
	return all
}

// releasesUpTo returns r and all earlier releases as a comma-separated list. read.sh reads it from $RELEASES to find
// out which formats r wrote.
func releasesUpTo(t *testing.T, r release) string {
	t.Helper()
	all := releases(t)
	var commits []string
	for _, earlier := range all[:slices.Index(all, r)+1] {
		commits = append(commits, string(earlier))
	}
	return strings.Join(commits, ",")
}

// needHistory skips the test in a shallow clone.
func needHistory(t *testing.T) {
	t.Helper()
	if output(t, root, "git", "rev-parse", "--is-shallow-repository") == "true\n" {
		t.Skip("needs the commit of the last release: run 'git fetch --unshallow'")
	}
}

// output runs a program in dir and returns its stdout.
func output(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, args...)
	var failure strings.Builder
	c.Dir, c.Stderr = dir, &failure
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, failure.String())
	}
	return string(out)
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}

// writeFile writes a file, creating its directory if necessary, and returns name.
func writeFile(t *testing.T, name, text string) string {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}
