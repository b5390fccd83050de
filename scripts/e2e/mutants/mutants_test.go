package mutants

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const (
	repository = "../../.."
	sample     = "./scripts/e2e/mutants/testdata/sample"
)

// A mutant replaces Old with New in File. That breaks Promise, so Test in Package must fail.
type mutant struct {
	Promise        string
	File, Old, New string
	Package, Test  string
}

func TestMutants(t *testing.T) {
	testkind.Target(t, "mutants")
	files := must.Get(filepath.Glob("testdata/*.yaml"))(t)
	require.NotEmpty(t, files, "files with mutants")
	b := newBuilder(t)

	for _, file := range files {
		for _, m := range readMutants(t, file) {
			t.Run(m.Promise, func(t *testing.T) {
				t.Parallel()
				if err := m.check(t, b, 5*time.Minute); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// TestEveryMutantMatchesItsFile finds the entries that a change has made stale, without running their tests.
func TestEveryMutantMatchesItsFile(t *testing.T) {
	for _, file := range must.Get(filepath.Glob("testdata/*.yaml"))(t) {
		for _, m := range readMutants(t, file) {
			source := must.Get(os.ReadFile(filepath.Join(repository, m.File)))(t)
			assert.Equal(t, 1, strings.Count(string(source), m.Old), "occurrences of %#q in %s: update %s", m.Old, m.File, file)
		}
	}
}

func readMutants(t *testing.T, file string) []mutant {
	t.Helper()
	table := yaml.NewDecoder(bytes.NewReader(must.Get(os.ReadFile(file))(t)))
	table.KnownFields(true)

	var mutants []mutant
	require.NoError(t, table.Decode(&mutants), "reading %s", file)
	return mutants
}

// check returns an error unless the test passes without the mistake and fails with it.
func (m mutant) check(t *testing.T, b *builder, timeout time.Duration) error {
	file := must.Get(filepath.Abs(filepath.Join(repository, m.File)))(t)
	source, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if n := strings.Count(string(source), m.Old); n != 1 {
		return fmt.Errorf("%s contains the old text %#q %d times, want once", m.File, m.Old, n)
	}

	correct, err := b.original(m.Package)
	if err != nil {
		return err
	}
	if result, output := m.runTest(t, correct.program, timeout); result != "PASS" {
		return fmt.Errorf("%s without the mistake: got %s, want PASS\n%s", m.Test, result, output)
	}

	broken, err := b.mutate(t, m.Package, correct, file, strings.Replace(string(source), m.Old, m.New, 1))
	if err != nil {
		return fmt.Errorf("building %s with %#q in %s: %w", m.Package, m.New, m.File, err)
	}
	if result, output := m.runTest(t, broken, timeout); result != "FAIL" {
		return fmt.Errorf("%s with %#q in %s: got %s, want FAIL\n%s", m.Test, m.New, m.File, result, output)
	}
	return nil
}

// runTest returns the result that the test itself reports. The exit code is not enough, because a hang also causes a
// failure.
func (m mutant) runTest(t *testing.T, p program, timeout time.Duration) (result string, output []byte) {
	// The program's own timeout does not cover init functions and TestMain.
	ctx, cancel := context.WithTimeout(t.Context(), timeout+time.Minute)
	defer cancel()

	name := regexp.QuoteMeta(m.Test)
	pattern := "^" + strings.ReplaceAll(name, "/", "$/^") + "$"
	cmd := exec.CommandContext(ctx, p.file, "-test.v", "-test.timeout", timeout.String(), "-test.run", pattern)
	cmd.Dir = filepath.Join(repository, m.Package)
	cmd.Env = append(cmd.Environ(), "GOFLAGS="+p.goflags)
	cmd.WaitDelay = 5 * time.Second // a mistake may leave a process that keeps the output open
	output, err := cmd.CombinedOutput()

	if found := regexp.MustCompile(`(?m)^ *--- (PASS|FAIL|SKIP): ` + name + ` \(`).FindSubmatch(output); found != nil {
		return string(found[1]), output
	}
	if err == nil {
		return "no such test in " + m.Package, nil
	}
	return "no result", fmt.Appendln(output, err)
}

func TestOnlyAFailedTestCountsAsCaught(t *testing.T) {
	testkind.Target(t, "mutants")
	b := newBuilder(t)

	for _, c := range []struct{ name, from, to, test, wantErr string }{
		{"caught", "n + n", "n * n", "TestDouble", ""},
		{"survives", "n + n", "2 * n", "TestDouble", "got PASS, want FAIL"},
		{"text is missing", "n << 1", "n", "TestDouble", "0 times, want once"},
		{"text is ambiguous", "double(3)", "double(4)", "TestDouble", "2 times, want once"},
		{"does not compile", "n + n", "n + m", "TestDouble", "undefined: m"},
		{"hangs", "Sleep(0)", "Sleep(time.Hour)", "TestDouble", "test timed out"},
		{"test always fails", "n + n", "n * n", "TestBroken", "got FAIL, want PASS"},
		{"test is skipped", "n + n", "n * n", "TestSkipped", "got SKIP, want PASS"},
		{"test is missing", "n + n", "n * n", "TestDouble/renamed", "got no such test"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			err := mutant{File: sample + "/sample_test.go", Old: c.from, New: c.to, Package: sample, Test: c.test}.check(t, b, 5*time.Second)
			if c.wantErr == "" {
				assert.NoError(t, err, "checking the mutant")
			} else {
				assert.ErrorContains(t, err, c.wantErr, "checking the mutant")
			}
		})
	}
}

// cutoff must recompile a test that contains a copy of the mistake, such as a constant or an inlined function.
func TestMistakeInAnImportedPackageReachesTheTest(t *testing.T) {
	testkind.Target(t, "mutants")
	b := newBuilder(t)

	for _, c := range []struct{ name, from, to string }{
		{"constant", "= 12", "= 13"},
		{"inlined function", "n * 2 }", "n * 3 }"},
		{"called function", "n * 20", "n * 21"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := mutant{File: sample + "/units/units.go", Old: c.from, New: c.to, Package: sample, Test: "TestUnits"}
			assert.NoError(t, m.check(t, b, time.Minute), "checking the mutant")
		})
	}
}
