// Package palette defines zooctl's terminal colours.
//
// It uses only the 16 ANSI colours, so output follows the terminal's theme. It avoids yellow, white, black
// and non-bold blue text on the default background, because each is hard to read in either a light or a dark
// theme.
package palette

// Style is a text style, as the parameters of an ANSI SGR escape sequence.
type Style string

// Styles without a colour.
const (
	Plain    Style = ""
	Bold     Style = "1"
	Faint    Style = "2"
	Selected Style = "7"
)

// States and messages.
const (
	Good    Style = "32"
	Bad     Style = "31"
	Warning Style = "35"
	Hint    Style = "36"
)

// Headings of full-screen pages. Reverse video keeps the same contrast as coloured text in any theme.
const (
	Title Style = "1;7;34"
	Alarm Style = "1;7;31"
)

// Syntax highlighting of command lines.
const (
	Prompt   Style = "1;32"
	Danger   Style = "1;31" // the prompt, when the next command could do damage
	Command  Style = "1;34"
	Flag     Style = "36"
	Quoted   Style = "32"
	Operator Style = "1;35"
)

// Znodes and their values.
const (
	Parent    Style = "1;34"
	Ephemeral Style = "35"
	Key       Style = "1;34"
	String    Style = "32"
	Number    Style = "35"
	Literal   Style = "36" // true, false and null
)

// Search matches are black on a coloured background. They use reverse video so that they stand out even
// without colour support.
const (
	Match        Style = "7;33;40"
	CurrentMatch Style = "4;7;36;40"
)

// Enabled reports whether the environment allows coloured output.
func Enabled(getenv func(string) string) bool {
	return getenv("NO_COLOR") == "" && getenv("TERM") != "dumb"
}

// Paint wraps text in the style's escape sequences.
func (s Style) Paint(text string) string {
	if s == Plain || text == "" {
		return text
	}
	return "\x1b[" + string(s) + "m" + text + "\x1b[0m"
}
