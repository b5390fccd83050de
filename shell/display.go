//go:build linux || darwin || windows

package shell

import (
	"fmt"
	"io"
	"strings"

	"github.com/zooctl/zooctl/internal/text/palette"
)

const (
	faintText   = "\x1b[0;2m"
	reverseText = "\x1b[0;7m"
	normalText  = "\x1b[0m"
	hideCursor  = "\x1b[?25l"
	showCursor  = "\x1b[?25h"
	eraseScreen = "\x1b[2J\x1b[H"
	eraseDown   = "\x1b[J"
	// eraseRows erases the cursor's row and all rows below it. It starts in the second column, because tmux copies
	// the screen to its scrollback on an erase from the top left corner.
	eraseRows = " " + eraseDown + "\r\x1b[K"
)

// frame is what the editor shows after a key.
type frame struct {
	text   palette.Text // the prompt and the input
	cursor int          // a byte offset in text
	hint   string       // dimmed text after the input
	menu   []string     // the styled rows below the input
}

// display draws frames on the terminal. Each frame replaces the previous one. Write errors are ignored, because the
// next read detects a closed terminal.
type display struct {
	out           io.Writer
	columns, rows int
	top           int    // the first visible row of an input that is taller than the window
	beforeCursor  string // the visible text before the cursor
}

// draw shows f, scrolled so that the cursor is visible.
func (d *display) draw(f frame) {
	rows := splitRows(f.text.Plain, d.columns)
	cursorRow := rowAt(rows, f.cursor)
	height := len(rows)
	below := f.menu
	if height > d.rows {
		height = max(1, d.rows-1)
	}

	d.top = max(min(d.top, cursorRow, len(rows)-height), cursorRow-height+1)
	if height < len(rows) && height < d.rows {
		position := fmt.Sprintf("rows %d-%d of %d", d.top+1, d.top+height, len(rows))
		below = []string{faintText + truncate(position, d.columns-1) + normalText}
	}
	visible := rows[d.top : d.top+height]

	out := hideCursor + d.rewind() + d.paint(f.text, visible)
	if room := d.columns - visible[height-1].width; room > 0 { // in a full row, erasing would remove the last character
		out += eraseDown
		if f.hint != "" {
			out += faintText + strings.Map(displayRune, truncate(f.hint, room-1)) + normalText
		}
	}

	if len(below) > 0 {
		out += "\r\n" + strings.Join(below, "\r\n")
	}
	out += moveCursor(d.top+height-1+len(below)-cursorRow, displayWidth(f.text.Plain[rows[cursorRow].from:f.cursor]))
	fmt.Fprint(d.out, out, showCursor)

	d.beforeCursor = f.text.Plain[visible[0].from:f.cursor]
	if cursorRow > d.top && rows[cursorRow-1].to == f.cursor && rows[cursorRow-1].width < d.columns {
		d.beforeCursor += " " // the cursor is on a double-width character that left a gap in the previous row
	}
}

// finish replaces the frame with all rows of text, and moves below them.
func (d *display) finish(text palette.Text) {
	rows := splitRows(text.Plain, d.columns)
	if last := len(rows) - 1; last > 0 && rows[last].from == rows[last].to {
		rows = rows[:last]
	}
	fmt.Fprint(d.out, d.rewind(), eraseRows, d.paint(text, rows), "\n")
}

// erase removes the frame.
func (d *display) erase() { fmt.Fprint(d.out, d.rewind(), eraseRows) }

// clear erases the whole window.
func (d *display) clear() { fmt.Fprint(d.out, d.rewind(), eraseScreen) }

// rewind forgets the frame, and returns the sequence that moves the cursor to its start. It counts the rows at the
// current width, because terminals rewrap their text when they are resized.
func (d *display) rewind() string {
	up := len(splitRows(d.beforeCursor, d.columns)) - 1
	d.beforeCursor = ""
	return moveCursor(up, 0)
}

// paint returns the output for some rows of text. It lets the terminal wrap long lines, so that they can be copied
// as one line.
func (d *display) paint(text palette.Text, rows []row) string {
	var b strings.Builder
	if len(rows) > 1 {
		b.WriteString(eraseRows)
	}
	b.WriteString(normalText)

	for i, r := range rows {
		switch {
		case i == 0:
		case r.from > rows[i-1].to, r.from == r.to:
			b.WriteString("\r\n")
		case rows[i-1].width < d.columns: // a double-width character did not fit into the last column
			b.WriteByte(' ')
		}
		b.WriteString(strings.Map(displayRune, text.Slice(r.from, r.to).Painted()))
	}
	return b.String()
}

// moveCursor returns the sequence that moves the cursor up by some rows, and to a column.
func moveCursor(up, column int) string {
	sequence := "\r"
	if up > 0 {
		sequence += fmt.Sprintf("\x1b[%dA", up)
	}
	if column > 0 {
		sequence += fmt.Sprintf("\x1b[%dC", column)
	}
	return sequence
}
