// Package statusline draws a line on a terminal that is updated in place. All waits and progress bars use it.
package statusline

import (
	"cmp"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/internal/render"
)

const (
	defaultColumns = 80
	eraseRow       = "\r\x1b[K"
)

// AsTerminal returns w as a file, and reports whether that file is a terminal.
func AsTerminal(w io.Writer) (*os.File, bool) {
	file, ok := w.(*os.File)
	return file, ok && term.IsTerminal(int(file.Fd()))
}

// Line is a status line. It is not safe for concurrent use.
//
// Text that was printed before the line first appears is never erased, and neither are complete lines printed
// later. An unfinished line printed later is lost at the next update, because Line does not know where the cursor is.
//
// On Linux and macOS, no method blocks on a terminal that is paused with Ctrl-S. The output is dropped instead.
type Line struct {
	Terminal *os.File

	drawn string // the text that Erase has to remove
}

// CanRedraw reports whether the cursor's row may be overwritten. A background job would erase the user's prompt.
// The answer can change at any time, because the user can move a job to the background and back.
func (l *Line) CanRedraw() bool { return !isDumb() && !IsBackgroundJob(l.Terminal) }

// Columns returns the width of the terminal, or a common width if it is unknown.
func (l *Line) Columns() int { return cmp.Or(l.knownColumns(), defaultColumns) }

// Draw replaces the line's text, which must not contain control characters. An empty text erases the line.
// Draw prints nothing and returns false if the line cannot be redrawn now.
func (l *Line) Draw(text string) bool {
	if !l.CanRedraw() {
		l.drawn = "" // by now, the cursor's row may belong to the shell
		return false
	}
	if text == l.drawn {
		return true
	}

	var out string
	if l.drawn == "" {
		out = l.freshRow()
	}
	out += eraseRow
	if text != "" {
		out += l.fillRow(text)
	}

	switch write(l.Terminal, out) {
	case len(out):
		l.drawn = text
	case 0: // the terminal is paused, and still shows the old text
	default:
		l.drawn = "" // the cursor could be anywhere, so the next text needs a fresh row
	}
	return true
}

// Erase removes the line, if it has been drawn. On a paused terminal the text stays for good, because other output
// may follow it.
func (l *Line) Erase() {
	l.Draw("")
	l.drawn = ""
}

// Print prints text as an ordinary line, for use when the line cannot be redrawn. It prints nothing if that would
// suspend the process, because a suspended waiter blocks everyone behind it until its session expires.
func (l *Line) Print(text string) {
	if wouldSuspend(l.Terminal) {
		return
	}

	if !isDumb() {
		text = l.freshRow() + "\r" + text
	}
	write(l.Terminal, text+"\n")
}

// freshRow returns a full row of spaces, which wraps only if the cursor is past the first column. A carriage return
// after it therefore leads to an empty row, without leaving a blank one.
func (l *Line) freshRow() string {
	if columns := l.knownColumns(); columns > 0 {
		return strings.Repeat(" ", columns)
	}
	return "\n" // without the width, only a line break protects an unfinished line
}

// fillRow cuts or pads text to the terminal's width. The padding makes other output, even of another process,
// start on the next row.
func (l *Line) fillRow(text string) string {
	if limit := l.Columns(); render.Width(text) > limit {
		text = render.Truncate(text, limit-1) + "…"
	}
	return text + strings.Repeat(" ", max(l.knownColumns()-render.Width(text), 0))
}

func (l *Line) knownColumns() int {
	columns, _, _ := term.GetSize(int(l.Terminal.Fd())) // zero after an error
	return columns
}

func isDumb() bool { return os.Getenv("TERM") == "dumb" }
