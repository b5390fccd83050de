//go:build linux || darwin

package shell

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestArrowKeysMoveCursorBetweenRowsOfMultiLineInput(t *testing.T) {
	t.Parallel()

	paste := func(text string) string { return pasteBegin + text + pasteEnd }
	long := strings.Repeat("x", 80)
	start(t, t.TempDir()).runSteps([][2]string{
		{"say old", "said [old]"},
		{paste("say '\n日本語\n\nabc'") + keyUp + keyUp + "X", "said [\r\n日本X語\r\n\r\nabc]"},
		{keyUp + keyUp, "said [old]"},
		{keyUp + keyUp + keyLeft + keyRight + keyUp + "Y", "語\r\nY\r\nabc]"}, // moving the cursor starts editing
		{paste("say 'a\nbb\nc'") + keyUp + keyUp + keyDown + keyHome + "<" + keyEnd + ">", "said [a\r\n<bb>\r\nc]"},
		{paste("say '\n"+long+"y'") + keyUp + "X", "said [\r\nxxX" + long[2:] + "y]"},
		{paste("say 'a\nb") + "\x17\tc'", "said [a\r\n\tc]"},
		{paste("say a\nsay /app/ot") + "\t", "said [/app/other]"},
		{"say \xffa" + keyEnd + "b", "said [\xffab]"},
	})
}

func TestTypedTextKeepsItsBytesInAnyEncoding(t *testing.T) {
	t.Parallel()
	start(t, t.TempDir()).runSteps([][2]string{
		{"say M\xfcnchen caf\xe9", "said [M\xfcnchen|caf\xe9]"}, // Latin-1
		{keyUp + "s", "said [M\xfcnchen|caf\xe9s]"},
		{"say \xd6\xd0\xce\xc4", "said [\xd6\xd0\xce\xc4]"}, // GBK
		{"say a\xfc\x7fb", "said [ab]"},
		{"say München 中 😀 \ufffd", "said [München|中|😀|\ufffd]"},
	})
}

// The text is sent without bracketed-paste escape sequences, as it is by terminals that lack that feature.
func TestPastedTabInsideQuotesDoesNotTriggerCompletion(t *testing.T) {
	t.Parallel()
	start(t, t.TempDir()).runSteps([][2]string{{"say /a 'x\t\ty'", "said [/a|x\t\ty]"}})
}

func TestShellHidesZeroWidthJoinerButPassesItToCommand(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir())
	s.Send("say 👩\u200d💻\r")
	s.Expect("test> say 👩💻")
	s.Expect("said [👩\u200d💻]")
}

func TestHistorySearchListsExactMatchesFirst(t *testing.T) {
	history := []string{"get conf", "get config", "get conf", "ls /config", "get /shop/Config"}
	assert.Equal(t, []string{"get conf", "get config", "get /shop/Config"}, searchHistory(history, "get conf"), "matches")
}

func FuzzRowsCoverTheText(f *testing.F) {
	f.Add("ab日本\n\ne\u0301xy\n", uint8(1))
	f.Fuzz(func(t *testing.T, text string, extraColumns uint8) {
		text, columns, joined := toEditor(text), 2+int(extraColumns), ""
		for _, r := range splitRows(text, columns) {
			joined += text[r.from:r.to]
			assert.LessOrEqual(t, displayWidth(text[r.from:r.to]), columns, "width of the row %q", text[r.from:r.to])
		}
		assert.Equal(t, strings.ReplaceAll(text, editorNewline, ""), joined, "text of all rows")
	})
}

// A second Tab must not select an entry in the completion menu. Neither must the Down arrow, if the cursor is on the
// last row of multi-line input or the current word is empty.
func TestPressingTabTwiceCompletesOnlyTheCommonPrefix(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct{ typed, keys, said string }{
		"Down on the last row":        {pasteBegin + "tty\nsay /app/o" + pasteEnd, keyDown, "/app/o"},
		"Down on an empty word":       {"say x ", keyDown, "x"},
		"Tab after the common prefix": {"say /a", "\t\t", "/app/o"},
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, t.TempDir())

			s.Send(c.typed)
			s.Expect("/app/other")
			s.Send(c.keys + "\r")

			s.Expect("said [")
			s.Until("the arguments", func() bool { return strings.Contains(s.Seen(), "]") })
			got, _, _ := strings.Cut(s.Seen(), "]")
			assert.Equal(t, c.said, got, "arguments")
		})
	}
}
