package render

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/clipperhouse/displaywidth"
	"github.com/olekukonko/tablewriter/pkg/twwidth"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// Cell types, in addition to strings, integers, bools and time.Time. A value's type determines its
// formatting.
type (
	// Size is a number of bytes: rounded on a terminal ("1.4 MB"), exact in a
	// pipe.
	Size int64
	// Hex is a number shown in hexadecimal, such as a zxid or a session ID.
	Hex int64
	// Span is a duration, rounded to two decimal places on a terminal ("1.25s") and exact in a pipe.
	Span time.Duration
	// Age is a start time. A terminal shows the elapsed time ("9m"), and a pipe the exact timestamp.
	Age time.Time
	// State is a status word, shown in green if Good and in red if Bad.
	State struct {
		Word      string
		Good, Bad bool
	}
)

// cell is a formatted value.
type cell struct {
	text     string
	spans    []palette.Span
	isNumber bool // right-aligned
}

func styledCell(t palette.Text) cell { return cell{text: t.Plain, spans: t.Spans} }

func (c cell) styled() palette.Text { return palette.Text{Plain: c.text, Spans: c.spans} }

// formatCell formats v: readable on a terminal, exact in a pipe.
func (w *textWriter) formatCell(v any) cell {
	switch v := v.(type) {
	case nil:
		return cell{}
	case cell:
		return v
	case string:
		return cell{text: w.sanitize(v)}
	case Path:
		return cell{text: w.formatPath(string(v))}
	case StyledPath:
		return styledCell(v.Style.Text(w.formatPath(v.Path)))
	case palette.Text:
		return styledCell(v.Map(w.sanitize))
	case valuetext.Cell:
		if w.piped {
			return cell{text: w.sanitize(v.Piped)}
		}
		return cell{text: v.TerminalText(w.wide)}
	case State:
		style := palette.Plain
		if v.Bad {
			style = palette.Bad
		} else if v.Good {
			style = palette.Good
		}
		return styledCell(style.Text(w.sanitize(v.Word)))
	case Size:
		return cell{text: v.Text(w.terminal), isNumber: true}
	case Hex:
		return cell{text: string(v.appendTo(nil))}
	case Span:
		return cell{text: w.formatDuration(time.Duration(v)), isNumber: true}
	case Age:
		return cell{text: w.formatAge(time.Time(v))}
	case time.Time:
		return cell{text: w.formatTime(v)}
	case bool:
		return cell{text: strconv.FormatBool(v)}
	}
	return cell{text: w.sanitize(fmt.Sprint(v)), isNumber: true}
}

func (h Hex) appendTo(b []byte) []byte { return strconv.AppendUint(append(b, "0x"...), uint64(h), 16) }

// Text formats s with a unit for a terminal, and as an exact byte count otherwise.
func (s Size) Text(terminal bool) string {
	if terminal {
		return valuetext.FormatSize(int64(s))
	}
	return strconv.FormatInt(int64(s), 10)
}

// sanitize keeps s on one line, and escapes control characters on a terminal.
func (w *textWriter) sanitize(s string) string {
	if w.terminal {
		return Escape(s)
	}
	for i := range len(s) {
		if s[i] <= '\r' {
			return strings.NewReplacer("\t", `\t`, "\n", `\n`, "\r", `\r`).Replace(s)
		}
	}
	return s
}

// Escape makes s safe for a terminal. Control characters, invalid UTF-8 and bidirectional marks become Go
// escapes.
func Escape(s string) string { return valuetext.Escape(s, "") }

// paint applies style to s if colour is enabled.
func (w *textWriter) paint(style palette.Style, s string) string {
	return w.renderStyled(style.Text(s))
}

// renderStyled renders t, with its styles if colour is enabled.
func (w *textWriter) renderStyled(t palette.Text) string {
	if !w.colour {
		return t.Plain
	}
	return t.Painted()
}

// formatTime formats t: relative to now on a terminal, exact in a pipe. The zero time and ZooKeeper's time 0 mean
// never.
func (w *textWriter) formatTime(t time.Time) string {
	if t.IsZero() || t.UnixMilli() == 0 {
		return "-"
	}
	if !w.terminal {
		return t.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	d := w.now.Sub(t)
	if d < 0 {
		return "in " + roughDuration(-d)
	}
	return roughDuration(d) + " ago"
}

func (w *textWriter) formatAge(born time.Time) string {
	if !w.terminal || born.IsZero() {
		return w.formatTime(born)
	}
	return ShortAge(w.now.Sub(born))
}

func (w *textWriter) formatDuration(d time.Duration) string {
	if !w.terminal {
		return d.String()
	}
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond} {
		if d >= unit || d <= -unit {
			return d.Round(unit / 100).String()
		}
	}
	return d.String()
}

// roughDuration is like [ShortAge], but uses words for less than a second.
func roughDuration(d time.Duration) string {
	if d < time.Second {
		return "less than a second"
	}
	return ShortAge(d)
}

// ShortAge formats d in its largest unit, as in "5m". A negative age, which means that a server's clock is
// ahead, is "0s".
func ShortAge(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < time.Minute:
		return strconv.Itoa(int(max(d, 0)/time.Second)) + "s"
	case d < time.Hour:
		return strconv.Itoa(int(d/time.Minute)) + "m"
	case d < 2*day:
		return strconv.Itoa(int(d/time.Hour)) + "h"
	case d < 2*365*day:
		return strconv.Itoa(int(d/day)) + "d"
	}
	return strconv.Itoa(int(d/(365*day))) + "y"
}

// ruler measures all text. It has the library and the East Asian setting with which tablewriter pads cells.
// tablewriter's own functions would keep the text in a cache, and read .editorconfig files to measure a tab.
var ruler = displaywidth.Options{EastAsianWidth: twwidth.IsEastAsian(), ControlSequences: true}

// Width is the number of columns that s takes on a terminal: 2 for most characters of
// Chinese, Japanese and Korean, 0 for colour sequences and for accents that join the character before them.
func Width(s string) int { return ruler.String(s) }

// Truncate cuts s to a number of columns.
func Truncate(s string, width int) string { return ruler.TruncateString(s, max(0, width), "") }
