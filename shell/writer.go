//go:build linux || darwin || windows

package shell

import (
	"runtime"
	"strings"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// The library knows only colours, of which no pair is readable on every theme. These two stand for attributes.
const (
	faint   = prompt.DarkGray
	reverse = prompt.White
)

// These colours tell the writer what the library writes next.
const (
	ofPrompt     = prompt.Fuchsia
	ofLine       = prompt.Turquoise
	ofSuggestion = prompt.Purple
)

// menuStyle returns the options that draw the menu in the terminal's own colours.
func menuStyle() []prompt.Option {
	return []prompt.Option{
		prompt.OptionSuggestionTextColor(ofSuggestion), prompt.OptionSuggestionBGColor(prompt.DefaultColor),
		prompt.OptionDescriptionTextColor(faint), prompt.OptionDescriptionBGColor(prompt.DefaultColor),
		prompt.OptionSelectedSuggestionTextColor(prompt.DefaultColor), prompt.OptionSelectedSuggestionBGColor(reverse),
		prompt.OptionSelectedDescriptionTextColor(prompt.DefaultColor), prompt.OptionSelectedDescriptionBGColor(reverse),
		prompt.OptionPreviewSuggestionTextColor(prompt.DefaultColor),
		prompt.OptionScrollbarBGColor(prompt.DefaultColor), prompt.OptionScrollbarThumbColor(prompt.DefaultColor),
	}
}

const (
	faintText   = "\x1b[0;2m"
	reverseText = "\x1b[0;7m"
	normalText  = "\x1b[0m"
)

// writer adjusts what the library draws.
type writer struct {
	prompt.ConsoleWriter
	term    *terminal
	hint    string // shown faintly after the line; it fits the row
	drawing bool   // the library draws the line that is being typed
	drawn   bool   // the whole line has been drawn

	highlight func(of prompt.Color, text string) palette.Text // colours the prompt, the line or a suggestion
	next      prompt.Color                                    // the library's last colour

	prefix       func() string
	columns      int
	beforeCursor string // the typed text before the cursor
	atEnd        bool   // no text follows the cursor

	inLine    bool // the library writes the prompt or the text, and not yet the menu
	end       int  // the cell after what it has written of them
	gaps      bool // see fillGaps
	placed    bool // the cursor is in placedRow of the line, and not where the library has put it
	placedRow int
	terminal  prompt.ConsoleWriter // set aside while the library's moves are discarded

	afterScrollbar bool // the library has just ended a row of the menu
}

// libraryWraps says that the library moves to the next row after the last column. On Windows it expects the
// console to do that, which one that takes escape sequences does not.
const libraryWraps = runtime.GOOS != "windows"

// ClearTitle does nothing: the library would clear the window's title after each line.
func (*writer) ClearTitle() {}

// SetColor sets a colour, or the attribute that it stands for.
func (w *writer) SetColor(text, background prompt.Color, bold bool) {
	w.next = text
	switch {
	case text == ofPrompt, text == ofLine, text == ofSuggestion:
		w.WriteRawStr(normalText)
	case background == reverse:
		w.WriteRawStr(reverseText)
	case text == faint:
		w.WriteRawStr(faintText)
	case background == prompt.DefaultColor:
		w.ConsoleWriter.SetColor(text, background, bold)
	}
}

// WriteStr writes text, except the library's warning about a line with more rows than the window: such a line
// works.
func (w *writer) WriteStr(text string) {
	if text == "Your console window is too small..." {
		text = normalText + "The line is longer than the window. Enter runs it, Ctrl-C drops it.\r\n"
		w.WriteRawStr(text)
		w.drawn = true
		return
	}
	if w.next != ofPrompt && w.next != ofLine && w.next != ofSuggestion {
		w.writePlain(text)
		return
	}
	line, ended := strings.CutSuffix(text, "\n")
	styled := w.highlight(w.next, line)
	for part := range styled.Parts(0, len(styled.Plain)) {
		if part.Style != palette.Plain {
			w.WriteRawStr("\x1b[" + string(part.Style) + "m")
		}
		w.writePlain(styled.Plain[part.From:part.To])
		if part.Style != palette.Plain {
			w.WriteRawStr(normalText)
		}
	}
	if ended {
		w.writePlain("\n")
	}
}

// writePlain writes text in the present style.
func (w *writer) writePlain(text string) {
	text = strings.Map(symbol, text)
	if w.inLine {
		length := len(text)
		text, w.end = fillGaps(text, w.end, w.columns)
		w.gaps = w.gaps || len(text) > length
	}
	w.afterScrollbar = !w.inLine && text == " "
	w.ConsoleWriter.WriteStr(text)
}

// HideCursor is the library's first call when it draws a line.
func (w *writer) HideCursor() {
	w.drawing, w.inLine, w.end, w.gaps = true, true, 0, false
	w.ConsoleWriter.HideCursor()
}

// EraseDown is what the library calls at the end of the line, so it adds the hint.
func (w *writer) EraseDown() {
	hasGaps := w.inLine && w.gaps
	wraps := hasGaps || (!libraryWraps && w.inLine && w.end > 0)
	w.inLine = false
	if wraps && w.end%w.columns == 0 {
		w.WriteRawStr("\r\n")
	}
	w.ConsoleWriter.EraseDown()
	if hasGaps {
		w.placeCursor()
		w.terminal, w.ConsoleWriter = w.ConsoleWriter, &discard{}
		return
	}
	if w.drawing && w.hint != "" {
		w.WriteRawStr(faintText)
		w.WriteStr(w.hint)
		w.WriteRawStr(normalText)
		w.CursorBackward(width(w.hint))
	}
}

// ShowCursor is the library's last call when it draws a line.
func (w *writer) ShowCursor() {
	if w.terminal != nil {
		w.ConsoleWriter, w.terminal = w.terminal, nil
	}
	if w.atEnd && w.hint == "" { // a selected suggestion that wraps has been written over the menu
		w.EraseEndOfLine()
	}
	w.drawing, w.drawn = false, true
	w.ConsoleWriter.ShowCursor()
}

// Flush writes the buffered output. After the typed line it waits for the next key. Otherwise the library may
// be about to wait for the end of a read.
func (w *writer) Flush() error {
	err := w.ConsoleWriter.Flush()
	if w.drawn {
		w.drawn = false
		w.term.awaitKey()
	} else {
		w.term.wake()
	}
	return err
}

// eraseLine erases the typed line, in which the cursor is in a row, and discards the library's output until
// resume is called. The library would erase by the width that the window had before a resize.
func (w *writer) eraseLine(row int) {
	w.placed = false
	w.CursorUp(row)
	w.WriteRawStr("\r ") // tmux would save an erase from the top left corner in its scrollback
	w.ConsoleWriter.EraseDown()
	w.WriteRawStr("\r")
	_ = w.ConsoleWriter.Flush() // a closed terminal ends the next read
	w.ConsoleWriter = &discard{}
}

func (w *writer) resume() { w.ConsoleWriter = prompt.NewStdoutWriter() }

// discard is a writer that shows nothing.
type discard struct{ prompt.VT100Writer }

func (*discard) Flush() error { return nil }

// truncate returns the beginning of text that fits into columns, with an ellipsis if that is not all.
func truncate(text string, columns int) string {
	used, fits := 0, 0
	for i, r := range text {
		if used < columns {
			fits = i
		}
		if used += width(string(r)); used > columns {
			if columns < 1 {
				return ""
			}
			return text[:fits] + "…"
		}
	}
	return text
}
