//go:build linux || darwin

package shell

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// startWithHistory starts a shell whose history file contains the given lines.
func startWithHistory(t *testing.T, lines ...string) session {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "history"), []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	return start(t, dir)
}

func TestEditingAndHistoryShortcutsProduceExpectedCommandLine(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct{ keys, said string }{
		"Alt-B stops at a slash":              {"say /a/bc/d\x1bb\x1bbX\r", "/a/Xbc/d"},
		"Alt-F stops at a slash":              {"say /a/bc/d\x01\x1bf\x1bfX\r", "/aX/bc/d"},
		"Home and End in application mode":    {"ay b\x1bOHs\x1bOFc\r", "bc"},
		"Home and End of rxvt":                {"ay b\x1b[7~s\x1b[8~c\r", "bc"},
		"Ctrl-T swaps characters":             {"say 本日\x14\r", "日本"},
		"undo restores what was cut":          {"say a b\x17\x17\x1fc\r", "a|c"},
		"a backslash continues the line":      {"say a \\\rb\r", "a|b"},
		"Right accepts the hint":              {"say ol\x1b[C\r", "older|line"},
		"Alt-F accepts a word of the hint":    {"say ol\x1bf\r", "older"},
		"Enter does not accept the hint":      {"say ol\r", "ol"},
		"Down returns through the history":    {"\x1b[A\x1b[A\x1b[B\r", "newer|line"},
		"Enter without a match runs nothing":  {"\x12say never\r\x07say next\r", "next"},
		"Ctrl-C cancels a search":             {"\x12line\x03say next\r", "next"},
		"Ctrl-G restores the typed text":      {"say mine\x12x\x07\r", "mine"},
		"Down selects an older search match":  {"\x12line\x1b[B\r", "older|line"},
		"Up selects a newer search match":     {"\x12line\x12\x1b[A\r", "newer|line"},
		"Tab edits the search match":          {"\x12line old\tx\r", "older|linex"},
		"an empty search runs nothing":        {"\x12\rsay next\r", "next"},
		"!! recalls the last line":            {"!! more\r\r", "newer|line|more"},
		"!N recalls a line by its number":     {"!1\r\r", "older|line"},
		"a recalled line waits for Enter":     {"!-2\r\x15say other\r", "other"},
		"!N beyond the history runs nothing":  {"!3\rsay next\r", "next"},
		"Alt-E opens the line in the editor":  {"say typed\x1be", "saved"},
		"Ctrl-X Ctrl-E opens the editor, too": {"say typed\x18\x05", "saved"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startWithHistory(t, "say older line", "say newer line")

			s.Send(c.keys)
			if !strings.HasSuffix(c.keys, "\r") {
				s.Expect("say " + c.said)
				s.Send("\r")
			}

			s.Expect("said [")
			s.Until("the end of the output", func() bool { return strings.Contains(s.Seen(), "]") })
			got, _, _ := strings.Cut(s.Seen(), "]")
			assert.Equal(t, c.said, got, "arguments after typing %q", c.keys)
		})
	}
}

func TestAutosuggestionFromHistoryIsDimmed(t *testing.T) {
	t.Parallel()
	s := startWithHistory(t, "say older line")
	s.Send("say o")
	s.Expect(faintText + "lder line")
}

func TestDownArrowSelectsEntriesInCompletionMenu(t *testing.T) {
	t.Parallel()

	s := start(t, t.TempDir())
	s.Send("say /app/o")
	s.Expect("/app/other")

	s.Send("\x1b[B\x1b[B")
	s.Expect(reverseText + " /app/other")
	s.Send("\r\r")
	s.Expect("said [/app/other]")
}

func TestHistorySearchDoesNotRunCommandTooLongToDisplay(t *testing.T) {
	t.Parallel()

	wraps, overflows := "say wraps"+strings.Repeat("x", 1730)+"END", "say overflows"+strings.Repeat("x", 3000)
	s := startWithHistory(t, wraps, overflows)

	s.Send("\x12wraps")
	for row := range slices.Chunk([]byte(wraps), 80-1-cellPadding) {
		s.Expect(reverseText + " " + string(row))
	}
	s.Send("\r")
	s.Expect("said [wraps")
	s.Expect("test> ")

	s.Send("\x12overflows")
	s.Expect("…")
	s.Send("\r")
	s.Expect("rows 16-38 of 38")

	s.Send("\x03say next\r")
	s.Until("the next command's output", func() bool { return strings.Contains(s.Seen(), "said [next]") })
	assert.NotContains(t, s.Seen(), "said [overflows", "Enter must not run a match that was truncated")
}

func TestUpArrowRecallsMultiLineCommandAfterRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, keys := range []string{"read <<EOF\rone\rtwo\rEOF\r", "\x1b[A\r"} {
		s := start(t, dir)
		s.Send(keys)
		s.Expect("read [one\r\ntwo\r\n]")
		s.quit()
	}
}

func TestCtrlCDoesNotExitOnADumbTerminal(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	touch(t, dir, "dumb")
	s := start(t, dir)

	s.Send("say 'never\n")
	s.Expect("\r\n> ")
	s.Send("\x03")
	s.Expect("test> ")

	s.Send("sleep\n")
	s.Expect("sleeping")
	s.Send("\x03")
	s.Expect("test> ")

	s.Send("say next\n")
	s.Expect("said [next]")
	s.quit()
}
