//go:build linux || darwin || windows

package shell

import (
	"runtime"
	"strings"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// These colours are markers that tell the writer which element go-prompt draws next.
const (
	promptMarker = prompt.Fuchsia
	lineMarker   = prompt.Turquoise
)

const (
	faintText   = "\x1b[0;2m"
	reverseText = "\x1b[0;7m"
	normalText  = "\x1b[0m"
)

// writer wraps go-prompt's ConsoleWriter to add syntax highlighting, history hints and the menu, and to correct
// line wrapping. It infers the drawing phase from the order of go-prompt's calls.
type writer struct {
	prompt.ConsoleWriter
	term           *terminal
	hint           string   // dimmed text after the line, truncated to fit the row
	menu           []string // the styled rows below the line
	isDrawingLine  bool     // go-prompt is drawing the line being edited
	lineFullyDrawn bool     // the whole line has been drawn

	highlight  func(marker prompt.Color, text string) palette.Text // colours the prompt or the line
	nextMarker prompt.Color                                        // the text colour that go-prompt set last

	prefix       func() string
	columns      int
	beforeCursor string // the typed text before the cursor

	inLine       bool // go-prompt is writing the prompt or the line
	endCell      int  // the cell after the prompt and line text written so far
	hasWrapGaps  bool // wrapped double-width characters left gaps in the line; see fillGaps
	cursorPlaced bool // placeCursor moved the cursor to placedRow, unknown to go-prompt
	placedRow    int
	savedWriter  prompt.ConsoleWriter // the real writer, while go-prompt's cursor moves are discarded
}

// goPromptWrapsLines reports whether go-prompt moves to the next row after filling the last column. On Windows it
// leaves that to the console, which does not do it when escape sequences are enabled.
const goPromptWrapsLines = runtime.GOOS != "windows"

// ClearTitle does nothing, to keep go-prompt from clearing the window title after each line.
func (*writer) ClearTitle() {}

// SetColor records which element go-prompt draws next, and resets the text style.
func (w *writer) SetColor(text, _ prompt.Color, _ bool) {
	w.nextMarker = text
	w.WriteRawStr(normalText)
}

// WriteStr writes text with highlighting. It replaces go-prompt's warning about a line that is taller than
// the window, because such a line can still be run.
func (w *writer) WriteStr(text string) {
	if text == "Your console window is too small..." {
		text = normalText + "The line is longer than the window. Enter runs it, Ctrl-C drops it.\r\n"
		w.WriteRawStr(text)
		w.lineFullyDrawn = true
		return
	}
	if w.nextMarker != promptMarker && w.nextMarker != lineMarker {
		w.writePlain(text)
		return
	}
	styled := w.highlight(w.nextMarker, strings.TrimSuffix(text, "\n")) // endLine writes the newline
	for part := range styled.Parts(0, len(styled.Plain)) {
		if part.Style != palette.Plain {
			w.WriteRawStr("\x1b[" + string(part.Style) + "m")
		}
		w.writePlain(styled.Plain[part.From:part.To])
		if part.Style != palette.Plain {
			w.WriteRawStr(normalText)
		}
	}
}

// endLine moves below a finished line. It marks a cancelled line, which would otherwise look like one that ran.
func (w *writer) endLine(cancelled bool) {
	if cancelled {
		w.WriteRawStr("^C")
	}
	w.WriteRawStr("\n")
	_ = w.ConsoleWriter.Flush() // the next read detects a closed terminal
}

// writeMenu writes the menu below the line. The cursor starts and finishes at the end of the line.
func (w *writer) writeMenu() {
	w.WriteRawStr("\r\n" + strings.Join(w.menu, "\r\n") + "\r")
	w.CursorUp(len(w.menu))
	w.CursorForward(w.endCell % w.columns)
}

// writePlain writes text in the present style.
func (w *writer) writePlain(text string) {
	text = strings.Map(displayRune, text)
	if w.inLine {
		length := len(text)
		text, w.endCell = fillGaps(text, w.endCell, w.columns)
		w.hasWrapGaps = w.hasWrapGaps || len(text) > length
	}
	w.ConsoleWriter.WriteStr(text)
}

// HideCursor is go-prompt's first call when it draws a line.
func (w *writer) HideCursor() {
	w.isDrawingLine, w.inLine, w.endCell, w.hasWrapGaps = true, true, 0, false
	w.ConsoleWriter.HideCursor()
}

// EraseDown is called by go-prompt after the line's text, so this is where the hint and the menu are drawn
// and gaps are handled.
func (w *writer) EraseDown() {
	hasGaps := w.inLine && w.hasWrapGaps
	wraps := hasGaps || (!goPromptWrapsLines && w.inLine && w.endCell > 0)
	w.inLine = false
	if wraps && w.endCell%w.columns == 0 {
		w.WriteRawStr("\r\n")
	}
	w.ConsoleWriter.EraseDown()
	if w.isDrawingLine && len(w.menu) > 0 {
		w.writeMenu()
	}
	if hasGaps {
		w.placeCursor()
		w.savedWriter, w.ConsoleWriter = w.ConsoleWriter, &discardWriter{}
		return
	}
	if w.isDrawingLine && w.hint != "" {
		w.WriteRawStr(faintText)
		w.WriteStr(w.hint)
		w.WriteRawStr(normalText)
		w.CursorBackward(displayWidth(w.hint))
	}
}

// ShowCursor is go-prompt's last call when it draws a line.
func (w *writer) ShowCursor() {
	if w.savedWriter != nil {
		w.ConsoleWriter, w.savedWriter = w.savedWriter, nil
	}
	w.isDrawingLine, w.lineFullyDrawn = false, true
	w.ConsoleWriter.ShowCursor()
}

// Flush writes the buffered output. After a redraw of the line, it blocks until the next key. Otherwise it
// wakes the keyboard read, because go-prompt may be about to wait for that read to return.
func (w *writer) Flush() error {
	err := w.ConsoleWriter.Flush()
	if w.lineFullyDrawn {
		w.lineFullyDrawn = false
		w.term.awaitKey()
	} else {
		w.term.wake()
	}
	return err
}

// eraseLine erases the line being edited, given the cursor's row within it. It then discards go-prompt's
// output until resume is called, because go-prompt would erase using the window width from before a resize.
func (w *writer) eraseLine(row int) {
	w.cursorPlaced = false
	w.CursorUp(row)
	w.WriteRawStr("\r ") // move one column right first: tmux copies the screen to its scrollback on an erase from the top left corner
	w.ConsoleWriter.EraseDown()
	w.WriteRawStr("\r")
	_ = w.ConsoleWriter.Flush() // the next read detects a closed terminal
	w.ConsoleWriter = &discardWriter{}
}

// resume re-enables output after eraseLine.
func (w *writer) resume() { w.ConsoleWriter = prompt.NewStdoutWriter() }

// discardWriter is a writer that shows nothing.
type discardWriter struct{ prompt.VT100Writer }

func (*discardWriter) Flush() error { return nil }

// truncate shortens text to fit into columns, adding an ellipsis if anything was cut.
func truncate(text string, columns int) string {
	used, fits := 0, 0
	for i, r := range text {
		if used < columns {
			fits = i
		}
		if used += displayWidth(string(r)); used > columns {
			if columns < 1 {
				return ""
			}
			return text[:fits] + "…"
		}
	}
	return text
}
