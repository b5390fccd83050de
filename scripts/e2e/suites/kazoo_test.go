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
)

const (
	// workers run kazoo's files beside each other, each with an ensemble of its own.
	workers = 3
	// portsEach is what kazoo's ensemble of three takes.
	portsEach = 40
)

// runKazoo runs the tests that come with kazoo, or only some, a file at a time.
func runKazoo(t *testing.T, d distribution, only []string) map[string]outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	k := kazoo{ctx: ctx, d: d, only: only, dir: t.TempDir(), python: filepath.Join(repository(t), ".cache/suites/bin/python")}
	files := make(chan string)
	var wg sync.WaitGroup
	k.got = map[string]outcome{}
	for i := range workers {
		wg.Go(func() {
			for file := range files {
				base := 11000 + i*1000 // below the ports of local clusters
				err := k.file(file, base)
				for try := 0; try < tries && errors.Is(err, errHangs); try++ {
					t.Logf("run again: %v", err)
					err = k.file(file, base)
				}
				if err != nil {
					k.note(func() { k.errors = append(k.errors, err) })
				}
			}
		})
	}
	for _, file := range k.files(t) {
		if only == nil || len(within(file, only)) > 0 {
			files <- file
		}
	}
	close(files)
	wg.Wait()
	for _, err := range k.errors {
		t.Error(err)
	}
	for _, problem := range k.problems {
		t.Log(problem)
	}
	return k.got
}

// kazoo is one run of its suite.
type kazoo struct {
	ctx         context.Context
	d           distribution
	python, dir string
	only        []string // nil for all tests

	mu       sync.Mutex
	got      map[string]outcome
	problems []string // of tests that failed
	errors   []error
}

func (k *kazoo) note(do func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	do()
}

// files are those with tests, the largest first, so that no worker ends long after the
// others.
func (k *kazoo) files(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(filepath.Dir(k.python), "../lib/python3*/site-packages/kazoo/tests/test_*.py"))
	if err != nil || len(files) == 0 {
		t.Fatal("kazoo is not there: make tools", err)
	}
	size := func(file string) int64 {
		st, err := os.Stat(file)
		if err != nil {
			t.Fatal(err)
		}
		return st.Size()
	}
	slices.SortFunc(files, func(a, b string) int { return int(size(b) - size(a)) })
	return files
}

// errHangs means that pytest has given up a file. kazoo's test_lock waits for a moment in which none of its threads holds
// the lock, and waits for ever if the next thread is faster.
var errHangs = errors.New("a test hangs")

// file runs one file. The ports are sought again for each: another program may have
// taken some in the meantime.
func (k *kazoo) file(file string, base int) error {
	name := strings.TrimSuffix(filepath.Base(file), ".py")
	ports, err := freePorts(base, portsEach)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(k.dir, name)
	if err != nil {
		return err
	}
	report := filepath.Join(dir, "report.xml")
	// The default method interrupts only the test. Its tearDown would then wait for the test's threads, without a limit.
	pytest := []string{k.python, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--timeout=180", "--timeout-method=thread", "--junitxml=" + report}
	said, err := scene{ctx: k.ctx, dir: dir,
		env: append(slices.Clone(k.d.env), "CI=true", "ZOOKEEPER_VERSION="+k.d.version, fmt.Sprint("ZOOKEEPER_PORT_OFFSET=", ports),
			"TMPDIR="+dir, "PYTHONDONTWRITEBYTECODE=1"),
		argv: append(pytest, k.parts(file)...)}.play()
	if !ended(err, 1) {
		return fmt.Errorf("%s: %w\n%s", name, err, tail(said))
	}
	text, err := os.ReadFile(report)
	if err != nil && strings.Contains(said, "+ Timeout +") {
		return fmt.Errorf("%s: %w\n%s", name, errHangs, tail(said))
	}
	if err != nil {
		return err
	}
	got, problems, err := fromJUnit(text)
	if err != nil {
		return fmt.Errorf("%s: %w", report, err)
	}
	k.note(func() {
		maps.Copy(k.got, got)
		k.problems = append(k.problems, problems...)
	})
	return nil
}

// parts is what pytest is to run of a file.
func (k *kazoo) parts(file string) []string {
	if k.only == nil {
		return []string{file}
	}
	return within(file, k.only)
}

// within returns those tests that are in a file, as pytest names them.
func within(file string, tests []string) []string {
	var all []string
	for _, test := range tests {
		if rest, ok := strings.CutPrefix(test, strings.TrimSuffix(filepath.Base(file), ".py")+"."); ok {
			all = append(all, file+"::"+strings.ReplaceAll(rest, ".", "::"))
		}
	}
	return all
}

// fromJUnit reads a report as pytest writes it. A test that passes and whose end fails
// is in it twice, and has failed.
func fromJUnit(text []byte) (map[string]outcome, []string, error) {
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
					problems = append(problems, fmt.Sprintf("%s said: %s\n%s", name, n.Message, tail(n.Text)))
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

func TestFromJUnit(t *testing.T) {
	got, problems, err := fromJUnit([]byte(`<?xml version="1.0"?><testsuites><testsuite name="pytest">
<testcase classname="kazoo.tests.test_a.T" name="test_one" time="1"/>
<testcase classname="kazoo.tests.test_a.T" name="test_two"><failure message="no">why</failure></testcase>
<testcase classname="test_a.T" name="test_three"><skipped message="not here"/></testcase>
<testcase classname="test_b" name="test_four"><error message="at its end">x</error></testcase>
<testcase classname="test_b" name="test_four"/>
</testsuite></testsuites>`))
	want := map[string]outcome{"test_a.T.test_one": passes, "test_a.T.test_two": fails, "test_a.T.test_three": skipped, "test_b.test_four": fails}
	if err != nil || !maps.Equal(got, want) || len(problems) != 3 {
		t.Error(got, problems, err)
	}
	if parts := within("/x/test_a.py", []string{"test_a.T.test_two", "test_ab.T.test_x"}); !slices.Equal(parts, []string{"/x/test_a.py::T::test_two"}) {
		t.Error(parts)
	}
	if _, _, err := fromJUnit([]byte("no")); err == nil {
		t.Error("no report is taken for one")
	}
}
