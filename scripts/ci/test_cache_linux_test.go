package ci_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// sampleTest reads two files through a child process. It declares the second one only if $DECLARE is set.
const sampleTest = `package sample

import (
	"os"
	"os/exec"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testinput"
)

func TestSample(t *testing.T) {
	testinput.Files(t, "testdata")
	if os.Getenv("DECLARE") != "" {
		testinput.Files(t, "second")
	}
	if exec.Command("grep", "-q", "bad", "second", "testdata/deep/first").Run() == nil {
		t.Error("an input is bad")
	}
}
`

// sampleClone is a module with this repository's makefiles and test helpers, and with the package ./sample.
type sampleClone struct {
	t   *testing.T
	dir string
	bin string // a directory on PATH
}

func newSampleClone(t *testing.T) sampleClone {
	t.Helper()
	testkind.Program(t, "make")
	c := sampleClone{t: t, dir: t.TempDir(), bin: t.TempDir()}

	copyFiles := exec.Command("cp", "-Rp", "--parents", "-t", c.dir, "Makefile", "go.mod", "go.sum", "scripts/ci", "internal/testutil", "internal/text")
	copyFiles.Dir = root
	require.NoError(t, copyFiles.Run(), "copy the makefiles and test helpers")

	c.write("sample_test.go", sampleTest)
	c.write("testdata/deep/first", "good")
	c.write("second", "good")
	return c
}

// write writes a file of the sample package.
func (c sampleClone) write(name, text string) {
	c.t.Helper()
	file := filepath.Join(c.dir, "sample", name)
	require.NoError(c.t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(c.t, os.WriteFile(file, []byte(text), 0o600))

	// Go stores no result that depends on a file of the last two seconds.
	require.NoError(c.t, os.Chtimes(file, time.Time{}, time.Now().Add(-time.Minute)))
}

// make runs a target for the sample package, as a contributor would.
func (c sampleClone) make(args ...string) (output string, err error) {
	cmd := exec.CommandContext(c.t.Context(), "make", append(args, "pkg=./sample")...)
	cmd.Dir = c.dir
	cmd.Env = append(cmd.Environ(), "MAKEFLAGS=", "ZOOCTL_TEST_RECORDS=", "PATH="+os.Getenv("PATH")+":"+c.bin)

	out, err := cmd.CombinedOutput()
	return string(out), err
}

// reusesResult runs 'make test', which must pass, and reports whether the result came from the cache.
func (c sampleClone) reusesResult(args ...string) bool {
	c.t.Helper()
	output, err := c.make(append([]string{"test"}, args...)...)
	require.NoError(c.t, err, "make test %s:\n%s", args, output)
	return strings.Contains(output, "(cached)")
}

func TestMakeTestReusesAResultOnlyWhileItsInputsAreUnchanged(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := newSampleClone(t)

	assert.False(t, c.reusesResult(), "whether the first run is cached")
	assert.True(t, c.reusesResult(), "whether the second run is cached")

	ci := "ZOOCTL_TEST_RECORDS=" + t.TempDir()
	c.reusesResult(ci)
	assert.False(t, c.reusesResult(ci), "whether a second run in CI is cached")

	require.NoError(t, os.WriteFile(filepath.Join(c.bin, "zooctl"), nil, 0o700))
	assert.True(t, c.reusesResult(), "whether the run after 'make install' is cached")

	require.NoError(t, os.WriteFile(filepath.Join(c.bin, "zsh"), nil, 0o700))
	assert.False(t, c.reusesResult(), "whether the run after the installation of another program is cached")

	c.write("testdata/deep/first", "bad")
	output, err := c.make("test")
	assert.Error(t, err, "make test after an edit of a declared file")
	assert.Contains(t, output, "an input is bad", "output of make test after an edit of a declared file")
}

func TestCheckOfInputsFindsTheFilesThatATestHasNotDeclared(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := newSampleClone(t)
	require.NoError(t, exec.Command(testkind.Program(t, "git"), "init", "-q", c.dir).Run(), "git init")

	output, err := c.make("test-inputs")
	assert.Error(t, err, "make test-inputs with an undeclared file")
	assert.Contains(t, output, "./sample/second", "output of make test-inputs")
	assert.NotContains(t, output, "deep/first", "output of make test-inputs")

	output, err = c.make("test-inputs", "DECLARE=yes")
	assert.NoError(t, err, "make test-inputs without an undeclared file:\n%s", output)
}
