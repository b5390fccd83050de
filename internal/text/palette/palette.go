// Package palette has the colours of everything that zooctl shows on a terminal.
//
// All are among the terminal's own 16, so they follow its theme. None sets text in yellow, white or black on the
// terminal's background, or in thin blue: a light or a dark theme makes each of these hard to read.
package palette

// Style is how a piece of text looks: parameters of the terminal's SGR sequence.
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

// The heading of a full-screen page. Reversed, it is as readable as text of its colour, in any theme.
const (
	Title Style = "1;7;34"
	Alarm Style = "1;7;31"
)

// The parts of a typed line.
const (
	Prompt   Style = "1;32"
	Danger   Style = "1;31" // the prompt, if the next line can do harm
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

// Matches are black on a colour. They are written reversed, so that they stand out where colours are dropped.
const (
	Match        Style = "7;33;40"
	CurrentMatch Style = "4;7;36;40"
)

// Wanted reports whether the user of a terminal with this environment wants colours.
func Wanted(getenv func(string) string) bool {
	return getenv("NO_COLOR") == "" && getenv("TERM") != "dumb"
}

// Paint returns text as a terminal gets it.
func (s Style) Paint(text string) string {
	if s == Plain || text == "" {
		return text
	}
	return "\x1b[" + string(s) + "m" + text + "\x1b[0m"
}
