//go:build linux || darwin

package shell

import (
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/assert"
)

// runSteps takes pairs of keystrokes and expected output. For each pair, it types the keystrokes, presses Enter and
// waits for the output.
func (s session) runSteps(steps [][2]string) {
	s.t.Helper()
	for _, step := range steps {
		s.Send(step[0] + "\r")
		s.Expect(step[1])
		s.Expect("test> ")
	}
}

func TestKeyboardShortcutsCutAndPasteTextAndRecallHistory(t *testing.T) {
	t.Parallel()

	const up, left = "\x1b[A", "\x1b[D"
	start(t, t.TempDir()).runSteps([][2]string{
		{"say ä b\x17\x17c \x19", "said [c|ä|b]"},
		{"one\x15say \x19", "said [one]"},
		{"say äö" + left + "\x0b \x19\x19", "said [ä|öö]"},
		{"größe say 'x y'\x01\x1bd\x04", "said [x y]"},
		{"say \x1b. z", "said [x y|z]"},
		{"say 1 \x1b.\x1b.", "said [1|x y]"},
		{"say o" + up, "said [one]"},
		{"tty", "cooked"},
		{"sa" + up + up, "said [1|x y]"},
		{"say o\x03" + up + up, "cooked"},
	})
}

func TestTabInsideAWordDoesNotDuplicateText(t *testing.T) {
	t.Parallel()
	left := func(n int) string { return strings.Repeat("\x1b[D", n) }
	start(t, t.TempDir()).runSteps([][2]string{
		{"say /app/other" + left(3) + "\t", "said [/app/other]"},
		{"say /app/oth x" + left(3) + "\t", "said [/app/other|x]"},
		{"say '/with space'" + left(9) + "\t", "said [/with space]"},
		{"say /bel/x" + left(3) + "\t", "said [/below/x]"},
	})
}

func TestPastedControlCharactersAreInsertedLiterally(t *testing.T) {
	t.Parallel()

	paste := func(text string) string { return pasteBegin + text + pasteEnd }
	s := start(t, t.TempDir())
	s.runSteps([][2]string{
		{paste("say <<END\ra\tb\x03\x15\x1b[A\xe4\rEND\r"), "read [a\tb\x03\x15\x1b[A\xe4\r\n]"},
		{"say /a " + paste("it's\rexit\rit's\rexit"), "said [/a|it's\r\nexit\r\nit's\r\nexit]"},
		{"say /a " + paste("x; exit # y"), "said [/a|x; exit # y]"},
		{"say /a " + paste("x\ty"), "said [/a|x\ty]"},
		{paste("say /a {\r\t\"b\": 1\r}\r"), "said [/a|{\r\n\t\"b\": 1\r\n}]"},
		{paste("exit\r") + "\x03say alive", "said [alive]"},
		{paste("exit\rsay a\"b\"c"), "are ambiguous"},
		{"exit " + paste(strings.Repeat("x", maxLine+9000)), "the line is dropped"},
		{paste("say a \\\r  b"), "said [a|b]"},
		{"say alive", "said [alive]"},
	})
}

func FuzzPaste(f *testing.F) {
	for _, seed := range []string{"a\tb\n", "\xff\U000dff0a", "a <<E\nx\nE\n!it's\nb &&\nc", "\n\n# x\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		line := toEditor(text)
		assert.Equal(t, text, fromEditor(line), "text after encoding and decoding")
		assert.False(t, strings.ContainsFunc(line, unicode.IsControl), "the encoded text %q has control characters", line)
		joined := strings.Join(splitStatements(text), "\n")
		assert.Contains(t, []string{joined, joined + "\n"}, text, "joining the statements must restore the text")
	})
}
