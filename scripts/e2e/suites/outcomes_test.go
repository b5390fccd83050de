package suites

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// outcome is the result of one test in the test suite of kazoo or go-zookeeper.
type outcome string

const (
	passes  outcome = "passes"
	fails   outcome = "fails"
	skipped outcome = "skipped"
)

// expectation describes a third-party test that is known to fail or be skipped. It is a row of the table in
// docs/reference/embedded-server.md.
type expectation struct {
	suite, test string
	want        map[string]outcome // keyed by "embedded" or "apache"
	why         string
}

// expectations reads the manual's table of kazoo and go-zookeeper tests that are known to fail or be skipped.
func expectations(t *testing.T) []expectation {
	t.Helper()
	text, err := os.ReadFile("../../../docs/reference/embedded-server.md")
	require.NoError(t, err)
	all, err := parseExpectations(string(text))
	require.NoError(t, err)
	return all
}

func parseExpectations(text string) ([]expectation, error) {
	_, rest, ok := strings.Cut(text, "<!-- suites -->\n")
	table, _, end := strings.Cut(rest, "<!-- end -->")
	if !ok || !end {
		return nil, fmt.Errorf("docs/reference/embedded-server.md has no table of tests that do not pass")
	}

	var all []expectation
	for i, line := range slices.Collect(strings.Lines(table)) {
		cells := strings.Split(strings.TrimSpace(line), "|")
		if i < 2 { // skip the table header
			continue
		}
		if len(cells) != 7 {
			return nil, fmt.Errorf("not a row of five cells: %s", line)
		}

		for i, cell := range cells {
			cells[i] = strings.Trim(strings.TrimSpace(cell), "`")
		}
		e := expectation{suite: cells[1], test: cells[2], why: cells[5],
			want: map[string]outcome{"embedded": outcome(cells[3]), "apache": outcome(cells[4])}}
		if err := e.check(); err != nil {
			return nil, fmt.Errorf("%w: %s", err, line)
		}
		all = append(all, e)
	}
	return all, nil
}

func (e expectation) check() error {
	for engine, o := range e.want {
		if o != passes && o != fails && o != skipped {
			return fmt.Errorf("invalid outcome %q for %s", o, engine)
		}
	}

	switch {
	case e.want["embedded"] == passes:
		return fmt.Errorf("a test that passes needs no row")
	case e.test == "" || e.why == "":
		return fmt.Errorf("the test or the reason is missing")
	case e.suite != "kazoo" && e.suite != "go-zookeeper":
		return fmt.Errorf("no suite is called %q", e.suite)
	}
	return nil
}

// unexpectedFailures returns the sorted names of the failed tests that are not listed as failing in the table of known
// failures.
func unexpectedFailures(suite, engine string, got map[string]outcome, table []expectation) []string {
	var all []string
	for _, test := range slices.Sorted(maps.Keys(got)) {
		known := slices.ContainsFunc(table, func(e expectation) bool { return e.suite == suite && e.test == test && e.want[engine] == fails })
		if got[test] == fails && !known {
			all = append(all, test)
		}
	}
	return all
}

// mismatches compares test results with the table of known failures. It returns a message for each unexpected result,
// and for each row that names a nonexistent test.
func mismatches(suite, engine string, got map[string]outcome, table []expectation) []string {
	want := map[string]expectation{}
	for _, e := range table {
		if e.suite == suite {
			want[e.test] = e
		}
	}

	var wrong []string
	for _, test := range slices.Sorted(maps.Keys(got)) {
		expected := passes
		if e, ok := want[test]; ok {
			expected = e.want[engine]
		}
		if got[test] != expected {
			wrong = append(wrong, fmt.Sprintf("%s: %s, expected: %s", test, got[test], expected))
		}
	}

	for _, test := range slices.Sorted(maps.Keys(want)) {
		if _, ok := got[test]; !ok {
			wrong = append(wrong, test+": is in the table, and there is no such test")
		}
	}
	return wrong
}

// summarize formats the numbers of passed, failed and skipped tests.
func summarize(got map[string]outcome) string {
	n := map[outcome]int{}
	for _, o := range got {
		n[o]++
	}
	return fmt.Sprintf("%d passed, %d failed, %d skipped", n[passes], n[fails], n[skipped])
}

func TestMalformedRowsInTheTableOfKnownFailuresAreRejected(t *testing.T) {
	all := expectations(t)
	seen := map[string]bool{}
	for _, e := range all {
		if seen[e.suite+" "+e.test] {
			t.Errorf("two rows for %s", e.test)
		}
		seen[e.suite+" "+e.test] = true
	}

	head := "<!-- suites -->\n| suite | test | here | Apache | why |\n|---|---|---|---|---|\n"
	for _, row := range []string{
		"| kazoo | a | fails | passes | |", "| kazoo | | fails | passes | x |", "| other | a | fails | passes | x |",
		"| kazoo | a | passes | fails | x |", "| kazoo | a | flakes | passes | x |", "| kazoo | a | fails | x |",
	} {
		_, err := parseExpectations(head + row + "\n<!-- end -->")
		assert.Error(t, err, "parsing the row %q", row)
	}

	_, err := parseExpectations("no table")
	assert.Error(t, err, "parsing a page without a table")
}

func TestResultsThatDifferFromTheTableOfKnownFailuresAreReported(t *testing.T) {
	table, err := parseExpectations("<!-- suites -->\n| suite | test | here | Apache | why |\n|---|---|---|---|---|\n" +
		"| kazoo | `a` | fails | passes | x |\n| kazoo | `b` | skipped | fails | x |\n| go-zookeeper | `z` | fails | fails | x |\n<!-- end -->")
	require.NoError(t, err)

	for _, c := range []struct {
		engine string
		got    map[string]outcome
		want   string
	}{
		{"embedded", map[string]outcome{"a": fails, "b": skipped, "c": passes}, ""},
		{"apache", map[string]outcome{"a": passes, "b": fails, "c": passes}, ""},
		{"embedded", map[string]outcome{"a": passes, "b": skipped, "c": fails, "d": skipped},
			"a: passes, expected: fails; c: fails, expected: passes; d: skipped, expected: passes"},
		{"embedded", map[string]outcome{"a": fails}, "b: is in the table, and there is no such test"},
	} {
		if got := strings.Join(mismatches("kazoo", c.engine, c.got, table), "; "); got != c.want {
			t.Errorf("%v on %s: %q, want %q", c.got, c.engine, got, c.want)
		}
	}

	got := map[string]outcome{"a": fails, "b": skipped, "d": fails, "c": fails, "e": passes}
	assert.Equal(t, []string{"c", "d"}, unexpectedFailures("kazoo", "embedded", got, table), "unexpected failures")
	assert.Equal(t, "2 passed, 1 failed, 0 skipped", summarize(map[string]outcome{"a": passes, "b": fails, "c": passes}), "summary")
}
