package shell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// recordingShell returns a Shell and the list of commands that it has run. The command "fail N" returns exit code N,
// and "leave N" also exits the shell.
func recordingShell(in io.Reader) (*Shell, *[]string) {
	var ran []string
	left, status := false, 0
	s := &Shell{In: in, Out: &bytes.Buffer{}, Err: &bytes.Buffer{}}
	s.Run = func(_ context.Context, words []string) int {
		ran = append(ran, strings.Join(words, "|"))
		n := 0
		if len(words) == 2 {
			fmt.Sscan(words[1], &n)
		}
		if words[0] == "leave" {
			left, status = true, n
		}
		return n
	}
	s.Leave = func() (int, bool) { return status, left }
	return s, &ran
}

func TestScriptStopsAtFirstFailureOrExitCommand(t *testing.T) {
	for _, k := range []struct {
		in     string
		ran    []string
		status int
	}{
		{"a\nb c\n", []string{"a", "b|c"}, 0},
		{"a\n\n# note\nb", []string{"a", "b"}, 0},
		{"a\nfail 7\nb\n", []string{"a", "fail|7"}, 7},
		{"a\nleave 3\nb\n", []string{"a", "leave|3"}, 3},
		{"a\n'\nb\n", []string{"a"}, 64},
		{"a 'b\nc' d\ne", []string{"a|b\nc|d", "e"}, 0},
		{"a $'\\'\n'\nb", []string{"a|'\n", "b"}, 0},
		{"", nil, 0},
		{"a\r\nb\r\n", []string{"a", "b"}, 0},
	} {
		s, ran := recordingShell(strings.NewReader(k.in))
		assert.Equal(t, k.status, s.Lines(t.Context()), "exit code of %q", k.in)
		assert.Equal(t, k.ran, *ran, "commands run by %q", k.in)
	}
}

func TestScriptLineLengthIsLimited(t *testing.T) {
	long := strings.Repeat("x", 2<<20)
	s, ran := recordingShell(strings.NewReader(long + "\n" + strings.Repeat("y", maxLine+1) + "\n"))
	assert.Equal(t, 64, s.Lines(t.Context()), "exit code")
	assert.True(t, slices.Equal(*ran, []string{long}), "ran %d commands, want only the first line, unchanged", len(*ran))
}

func TestCancellationInterruptsReadingAScript(t *testing.T) {
	in, w := io.Pipe()
	defer w.Close()
	s, _ := recordingShell(in)
	why := errors.New("enough")
	var reported error
	s.Fail = func(err error) int { reported = err; return 99 }

	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(why)
	assert.Equal(t, 99, s.Lines(ctx), "exit code")
	assert.Same(t, why, reported, "reported error")
}

// The history file must omit consecutive duplicates, have mode 0600, and keep only the newest lines.
func TestHistoryIsSavedToFileAndReloaded(t *testing.T) {
	file := filepath.Join(t.TempDir(), "dir", "history")
	h := openHistory(file, nil)
	for _, line := range []string{"a", "b", "b", "", " secret", "c"} {
		h.add(line)
	}

	assert.Equal(t, []string{"a", "b", "c"}, openHistory(file, nil).lines, "reloaded history")
	if info := must.Get(os.Stat(file))(t); runtime.GOOS != "windows" {
		assert.Equal(t, os.FileMode(0o600), info.Mode().Perm(), "permissions of the history file")
	}

	require.NoError(t, os.WriteFile(file, []byte(strings.Repeat("old\n", historySize+5)+"new\n"), 0o600))
	lines := openHistory(file, nil).lines
	require.Len(t, lines, historySize, "truncated history")
	assert.Equal(t, "new", lines[historySize-1], "last line")
	assert.Equal(t, historySize, bytes.Count(must.Get(os.ReadFile(file))(t), []byte("\n")), "lines in the truncated file")

	openHistory(filepath.Join(file, "no", "where"), nil).add("x") // an unusable path must not cause a panic
}

func TestLastCommandCanBeRecalledAfterSwitchingHistoryFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history-prod")
	openHistory(file, nil).add("rm /old")
	s := &Shell{history: openHistory("", nil)}
	s.addToHistory("use prod")
	s.KeepIn(file)
	assert.Equal(t, []string{"rm /old", "use prod"}, s.history.withPrefix(""), "lines that Up recalls")
}

// In "rm /old;get /keep", the semicolon could either separate two commands or belong to a znode name.
func TestShellRejectsSemicolonInsideUnquotedPath(t *testing.T) {
	s, ran := recordingShell(nil)
	s.FindCommand = func([]string) ([]int, bool) { return []int{0}, true }
	s.IsMissingPath = func([]string, string) bool { return true }
	assert.Equal(t, 64, s.Eval(t.Context(), "rm /first ; rm /old;get /keep"), "exit code")
	assert.Empty(t, *ran, "commands run")
}

func TestOnlyLinesWithTooManyWordsAreRejected(t *testing.T) {
	t.Parallel()

	longest := strings.Repeat("1 ", maxWords)
	_, err := statementTokens(longest)
	assert.NoError(t, err, "splitting %d words", maxWords)

	_, err = parse(longest + "1")
	assert.ErrorContains(t, err, "a line has more than 250000 words", "parsing %d words", maxWords+1)

	_, err = parse("set /a '" + longest + "'")
	assert.NoError(t, err, "parsing a quoted value of %d words", maxWords)
}

func TestFailedScriptReportsItsLineOnlyIfCommandsRemain(t *testing.T) {
	for script, want := range map[string]int{
		"fail 7\nb\n":                    1,
		"a\n\n# note\nfail 7\nb":         4,
		"a 'b\nc'\nfail 7; a; fail 7\nb": 3,
		"a\na 'b\nc'; fail 7\nb\n":       2,
		"a\na <<EOF\nx\nEOF\nfail 7\nb":  5,
		"a\nfail 7\n\n# note\n":          0,
		"leave 3\nb\n":                   0,
		"fail 1\nb\n":                    0,
		"fail 2\nb\n":                    1,
		"fail 141\nb\n":                  0,
		"fail 7 || a\nb\n":               0,
	} {
		s, _ := recordingShell(strings.NewReader(script))
		s.Redirect = func(context.Context, []string, io.Reader, io.Writer) int { return 0 }
		got := 0
		s.OnStop = func(line int) { got = line }

		s.Lines(t.Context())
		assert.Equal(t, want, got, "reported line of %q", script)
	}
}

func TestFailedScriptDoesNotWaitForItsInputToEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, w := io.Pipe()
		defer w.Close()
		s, _ := recordingShell(io.MultiReader(strings.NewReader("fail 7\n"), in))
		s.OnStop = func(line int) { t.Errorf("OnStop(%d) was called, want no call", line) }

		start := time.Now()
		assert.Equal(t, 7, s.Lines(t.Context()), "exit code")
		assert.Zero(t, time.Since(start), "simulated time until Lines returned")
	})
}
