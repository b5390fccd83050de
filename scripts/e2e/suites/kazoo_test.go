//go:build unix

package suites

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	// workers is the number of test files that run concurrently, each with its own ensemble.
	workers = 3
	// portsPerEnsemble is the size of the port range for one of kazoo's three-server ensembles.
	portsPerEnsemble = 40
)

// runKazoo runs the given kazoo tests, or all tests if the list is nil. It starts one pytest process per file.
func runKazoo(t *testing.T, d distribution, only []string) map[string]outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), suiteTimeout)
	defer cancel()
	k := kazoo{ctx: ctx, d: d, only: only, dir: t.TempDir(), python: filepath.Join(repository(t), ".cache/suites/bin/python")}

	files := make(chan string)
	var wg sync.WaitGroup
	k.got = map[string]outcome{}
	for i := range workers {
		wg.Go(func() {
			for file := range files {
				base := 7100 + i*1000 // kazoo needs consecutive ports, so stay below the ranges of testport and local clusters
				err := k.runFile(file, base)
				for try := 0; try < maxRetries && errors.Is(err, errHangs); try++ {
					t.Logf("run again: %v", err)
					err = k.runFile(file, base)
				}
				if err != nil {
					k.withLock(func() { k.errors = append(k.errors, err) })
				}
			}
		})
	}

	for _, file := range k.files(t) {
		if only == nil || len(pytestIDs(file, only)) > 0 {
			files <- file
		}
	}
	close(files)
	wg.Wait()

	for _, err := range k.errors {
		t.Errorf("run kazoo's tests: %v", err)
	}
	for _, problem := range k.problems {
		t.Log(problem)
	}
	return k.got
}

// kazoo holds the state of one run of kazoo's test suite.
type kazoo struct {
	ctx         context.Context
	d           distribution
	python, dir string
	only        []string // nil for all tests

	mu       sync.Mutex
	got      map[string]outcome
	problems []string // messages from failed and skipped tests
	errors   []error
}

func (k *kazoo) withLock(do func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	do()
}

// files returns kazoo's test files, largest first, so that the workers finish at about the same time.
func (k *kazoo) files(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(filepath.Dir(k.python), "../lib/python3*/site-packages/kazoo/tests/test_*.py"))
	require.NoError(t, err)
	require.NotEmpty(t, files, "kazoo's tests are not installed; run 'make tools'")
	size := func(file string) int64 {
		st, err := os.Stat(file)
		require.NoError(t, err)
		return st.Size()
	}
	slices.SortFunc(files, func(a, b string) int { return int(size(b) - size(a)) })
	return files
}

// errHangs means that pytest timed out. The test file is then retried, because a race in kazoo's own lock test
// occasionally makes that test hang.
var errHangs = errors.New("a test hangs")

// runFile runs one of kazoo's test files with pytest. The test servers use free ports at or above base.
func (k *kazoo) runFile(file string, base int) error {
	name := strings.TrimSuffix(filepath.Base(file), ".py")
	ports, err := freePorts(base, portsPerEnsemble)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(k.dir, name)
	if err != nil {
		return err
	}

	report := filepath.Join(dir, "report.xml")
	// Use --timeout-method=thread, which exits pytest on a timeout. The default method interrupts only the test
	// function, and tearDown would then wait forever for the test's threads.
	pytest := []string{k.python, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--timeout=180", "--timeout-method=thread", "--junitxml=" + report}
	out, err := suiteCommand{ctx: k.ctx, dir: dir,
		env: append(slices.Clone(k.d.env), "CI=true", "ZOOKEEPER_VERSION="+k.d.version, fmt.Sprint("ZOOKEEPER_PORT_OFFSET=", ports),
			"TMPDIR="+dir, "PYTHONDONTWRITEBYTECODE=1"),
		argv: append(pytest, k.selection(file)...)}.run()
	if !completed(err, 1) {
		return fmt.Errorf("%s: %w\n%s", name, err, tail(out))
	}

	text, err := os.ReadFile(report)
	if err != nil && strings.Contains(out, "+ Timeout +") {
		return fmt.Errorf("%s: %w\n%s", name, errHangs, tail(out))
	}
	if err != nil {
		return err
	}
	got, problems, err := parseJUnit(text)
	if err != nil {
		return fmt.Errorf("%s: %w", report, err)
	}

	k.withLock(func() {
		maps.Copy(k.got, got)
		k.problems = append(k.problems, problems...)
	})
	return nil
}

// selection returns the pytest arguments that select the tests to run from file.
func (k *kazoo) selection(file string) []string {
	if k.only == nil {
		return []string{file}
	}
	return pytestIDs(file, k.only)
}

// pytestIDs returns the pytest node IDs of the given tests that belong to file.
func pytestIDs(file string, tests []string) []string {
	var all []string
	for _, test := range tests {
		if rest, ok := strings.CutPrefix(test, strings.TrimSuffix(filepath.Base(file), ".py")+"."); ok {
			all = append(all, file+"::"+strings.ReplaceAll(rest, ".", "::"))
		}
	}
	return all
}

// parseJUnit parses pytest's JUnit XML report. A test whose teardown fails appears twice, and counts as failed.
func parseJUnit(text []byte) (map[string]outcome, []string, error) {
	type note struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
	var report struct {
		Cases []struct {
			Class   string `xml:"classname,attr"`
			Name    string `xml:"name,attr"`
			Failure *note  `xml:"failure"`
			Error   *note  `xml:"error"`
			Skipped *note  `xml:"skipped"`
		} `xml:"testsuite>testcase"`
	}
	if err := xml.Unmarshal(text, &report); err != nil {
		return nil, nil, err
	}

	got, problems := map[string]outcome{}, []string(nil)
	for _, c := range report.Cases {
		parts := strings.Split(c.Class, ".")
		parts = parts[max(0, slices.IndexFunc(parts, func(p string) bool { return strings.HasPrefix(p, "test_") })):]
		name := strings.Join(append(parts, c.Name), ".")

		switch {
		case c.Failure != nil || c.Error != nil:
			got[name] = fails
			for _, n := range []*note{c.Failure, c.Error} {
				if n != nil {
					problems = append(problems, fmt.Sprintf("%s failed: %s\n%s", name, n.Message, tail(n.Text)))
				}
			}
		case got[name] == fails:
		case c.Skipped != nil:
			got[name] = skipped
			problems = append(problems, fmt.Sprintf("%s is skipped: %s", name, c.Skipped.Message))
		default:
			got[name] = passes
		}
	}
	return got, problems, nil
}

func TestParseJUnitReportsPassedFailedAndSkippedTests(t *testing.T) {
	got, problems, err := parseJUnit([]byte(`<?xml version="1.0"?><testsuites><testsuite name="pytest">
<testcase classname="kazoo.tests.test_a.T" name="test_one" time="1"/>
<testcase classname="kazoo.tests.test_a.T" name="test_two"><failure message="no">why</failure></testcase>
<testcase classname="test_a.T" name="test_three"><skipped message="not here"/></testcase>
<testcase classname="test_b" name="test_four"><error message="at its end">x</error></testcase>
<testcase classname="test_b" name="test_four"/>
</testsuite></testsuites>`))
	want := map[string]outcome{"test_a.T.test_one": passes, "test_a.T.test_two": fails, "test_a.T.test_three": skipped, "test_b.test_four": fails}
	require.NoError(t, err)
	assert.Equal(t, want, got, "outcomes")
	assert.Len(t, problems, 3, "messages from failed and skipped tests")
	assert.Equal(t, []string{"/x/test_a.py::T::test_two"}, pytestIDs("/x/test_a.py", []string{"test_a.T.test_two", "test_ab.T.test_x"}), "pytest node IDs")

	_, _, err = parseJUnit([]byte("no"))
	assert.Error(t, err, "parsing an invalid report")
}
