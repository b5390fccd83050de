package render

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/palette"
)

const (
	// logKindWidth is the width of the column for the kind of an entry.
	logKindWidth = 8
	// logIndent is the indentation of the lines below an entry.
	logIndent = 4
	// logGap is the minimum distance between an entry's path and its details.
	logGap = 2
	// maxLogValueLines limits a value, so that its entry fits a window of 24 rows.
	maxLogValueLines = 20
)

// writeLog writes and flushes each entry as it arrives.
func (w *textWriter) writeLog(log Log) error {
	out := logWriter{textWriter: w, date: w.now.Local().Format(time.DateOnly)}
	for e, err := range log.Entries() {
		if err != nil {
			return err
		}
		if !w.wide {
			w.width = log.Width()
		}

		out.writeDateIfChanged(e.Time)
		out.writeHeadline(e)
		out.writeData(e)

		// The stream may never end, so the footer follows the first entry that needs it.
		w.writeDecodedNamesFooter()
		if err := w.Flush(); err != nil {
			return err
		}
	}
	return nil
}

// logWriter writes the entries of one log.
type logWriter struct {
	*textWriter
	date          string // the date of the previous entry, or of the start
	detailsColumn int    // where details start; it moves right as longer paths appear
}

// writeDateIfChanged separates the days of a long stream, whose entries show only the time of day.
func (w *logWriter) writeDateIfChanged(t time.Time) {
	date := t.Local().Format(time.DateOnly)
	if date != w.date {
		w.date = date
		w.WriteString(w.paint(palette.Faint, "── "+date+" ──") + "\n")
	}
}

// writeHeadline writes the first line of an entry.
func (w *logWriter) writeHeadline(e LogEntry) {
	clock := palette.Faint.Text(e.Time.Local().Format("15:04:05.000"))
	label := palette.Join(clock, blanks(1), e.Kind.Map(w.sanitize), blanks(logKindWidth-Width(e.Kind.Plain)+1))
	note := w.sanitize(e.Note)
	if e.Path == "" {
		w.writeWrapped(label, palette.Plain.Text(joinDetails(w.sanitize(e.Details), note)))
		return
	}

	lines := w.pathLines(label, e.Path)
	last := len(lines) - 1
	used := Width(lines[last].Plain)
	wraps := last > 0 || used > w.width

	for _, details := range []string{joinDetails(w.sanitize(e.Details), note), note} {
		if details == "" {
			break
		}
		gap, fits := w.gapBefore(details, used, wraps)
		if fits {
			lines[last] = palette.Join(lines[last], blanks(gap), palette.Faint.Text(details))
			note = ""
			break
		}
	}

	w.writeLines(lines)
	if note != "" {
		w.writeWrapped(blanks(Width(label.Plain)), palette.Faint.Text(note))
	}
}

// pathLines returns label followed by the path. The terminal wraps a long path, so that it can be copied in one
// piece. A decoded URL is of no use as an argument, so it is wrapped here, and its query is dimmed.
func (w *logWriter) pathLines(label palette.Text, path string) []palette.Text {
	shown := w.formatPath(path)
	if shown == w.sanitize(path) {
		return []palette.Text{palette.Join(label, palette.Plain.Text(shown))}
	}

	address, _, _ := strings.Cut(shown, "?")
	query := shown[len(address):]
	return wrapAfter(label, palette.Join(palette.Plain.Text(address), palette.Faint.Text(query)), w.width)
}

func joinDetails(details, note string) string {
	if details == "" || note == "" {
		return details + note
	}
	return details + ", " + note
}

// gapBefore returns the number of blanks that align details after a text of the given width. A text that wraps
// takes no part in the alignment. fits is false if there is no room for the details.
func (w *logWriter) gapBefore(details string, used int, wraps bool) (gap int, fits bool) {
	if w.width <= 0 {
		return logGap, true
	}
	if wraps {
		onLastRow := (used-1)%w.width + 1
		return logGap, onLastRow+logGap+Width(details) <= w.width
	}

	lastColumn := w.width - Width(details)
	if used+logGap > lastColumn {
		return 0, false
	}
	w.detailsColumn = max(w.detailsColumn, used+logGap)
	return min(w.detailsColumn, lastColumn) - used, true
}

// writeData writes the indented lines of an entry.
func (w *logWriter) writeData(e LogEntry) {
	value := valuetext.Decode(e.Value).Lines(w.width-logIndent, w.wide)
	writeBlock(w, value, !w.wide, w.valueLines)
	writeBlock(w, slices.Values(e.Diff), e.DiffIsValue && !w.wide, w.diffLines)

	for _, name := range e.Removed {
		w.writeLines(w.diffLines("-" + w.formatPath(name)))
	}
	for _, name := range e.Added {
		w.writeLines(w.diffLines("+" + w.formatPath(name)))
	}
}

// valueLines indents and wraps a line of a value.
func (w *logWriter) valueLines(line palette.Text) []palette.Text {
	return wrapAfter(blanks(logIndent), line, w.width)
}

// diffLines escapes, colours and wraps a line of a diff. A blank follows the mark, which could otherwise be read as
// the sign of a number.
func (w *logWriter) diffLines(line string) []palette.Text {
	line = w.sanitize(line)

	var style palette.Style
	switch {
	case strings.HasPrefix(line, "-"):
		style = palette.Bad
	case strings.HasPrefix(line, "+"):
		style = palette.Good
	default:
		return wrapAfter(blanks(logIndent), palette.Faint.Text(line), w.width)
	}

	label := palette.Join(blanks(logIndent), style.Text(line[:1]+" "))
	return wrapAfter(label, style.Text(line[1:]), w.width)
}

// writeBlock writes the rows that layout returns for each line. If limited is set, it omits the end of a long block.
func writeBlock[T any](w *logWriter, lines iter.Seq[T], limited bool, layout func(T) []palette.Text) {
	var rows []palette.Text
	skipped := 0
	for line := range lines {
		switch {
		case !limited:
			w.writeLines(layout(line))
		case len(rows) <= maxLogValueLines:
			rows = append(rows, layout(line)...)
		default:
			skipped++ // a decompressed value can have millions of lines
		}
	}

	if len(rows) <= maxLogValueLines {
		w.writeLines(rows)
		return
	}

	const shown = maxLogValueLines - 1
	note := fmt.Sprintf("… %d more lines (-o wide shows all)", len(rows)-shown+skipped)
	w.writeLines(rows[:shown])
	w.writeWrapped(blanks(logIndent), palette.Faint.Text(note))
}
