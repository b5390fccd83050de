package render

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/palette"
)

var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.Local)

func logOf(entries ...LogEntry) Log[LogEntry] {
	return Log[LogEntry]{Stream: Stream[LogEntry]{Events: Rows(entries)}, Entry: func(e LogEntry) LogEntry {
		e.Kind = palette.Hint.Text("changed")
		if e.Time.IsZero() {
			e.Time = noon
		}
		return e
	}}
}

func terminalAtNoon(width int) Printer {
	return Printer{Terminal: true, Width: width, Now: func() time.Time { return noon }}
}

func TestLogLayout(t *testing.T) {
	const head = "12:00:00.000 changed  "
	for _, c := range []struct {
		name    string
		entries []LogEntry
		want    string
	}{
		{
			"details are aligned",
			[]LogEntry{{Path: "/long", Details: "v1"}, {Path: "/a", Details: "v2", Note: "note"}},
			head + "/long  v1\n" + head + "/a     v2, note\n",
		},
		{"details do not fit", []LogEntry{{Path: "/0123456789", Details: "version 1", Note: "note"}}, head + "/0123456789  note\n"},
		{
			"note does not fit",
			[]LogEntry{{Path: "/0123456789", Note: "coalesced"}},
			head + "/0123456789\n                      coalesced\n",
		},
		{"no path", []LogEntry{{Note: "a gap"}}, head + "a gap\n"},
		{"next day", []LogEntry{{Time: noon.AddDate(0, 0, 1), Path: "/a"}}, "── 2030-01-03 ──\n" + head + "/a\n"},
		{"short JSON", []LogEntry{{Path: "/a", Value: []byte("{\n\"a\":1,\n\"b\":\"x  y\"}")}}, head + "/a\n" + `    {"a": 1, "b": "x  y"}` + "\n"},
		{
			"wrapped diff",
			[]LogEntry{{Path: "/a", Diff: []string{"-1", "+" + strings.Repeat("word ", 8) + "end"}}},
			head + "/a\n    - 1\n    + word word word word word word word\n      word end\n",
		},
	} {
		assert.Equal(t, c.want, printed(t, terminalAtNoon(40), logOf(c.entries...)), c.name)
	}
}

func TestLogTruncatesValuesButNotChanges(t *testing.T) {
	value := []byte(strings.Repeat("line\n", 50))
	diff := strings.Fields(strings.Repeat("+line ", 50))
	for _, c := range []struct {
		name, format string
		entry        LogEntry
		want         int
	}{
		{"value", "text", LogEntry{Value: value}, maxLogValueLines - 1},
		{"new value as a diff", "text", LogEntry{Diff: diff, DiffIsValue: true}, maxLogValueLines - 1},
		{"change", "text", LogEntry{Diff: diff}, 50},
		{"wide value", "wide", LogEntry{Value: value}, 50},
	} {
		p := terminalAtNoon(80)
		p.Format = c.format
		got := printed(t, p, logOf(c.entry))
		assert.Equal(t, c.want, strings.Count(got, "line\n"), "lines of the %s", c.name)
		assert.Equal(t, c.want < 50, strings.Contains(got, "31 more lines"), "whether the %s has a note:\n%s", c.name, got)
	}
}

func TestLogFollowsTheWidthOfTheWindow(t *testing.T) {
	entry := LogEntry{Path: "/a", Details: "version 1"}
	log := logOf(entry, entry)
	width := 130
	log.Width = func() int {
		width -= 50
		return width
	}
	assert.Equal(t, 1, strings.Count(printed(t, terminalAtNoon(80), log), "version"), "entries with details at 80 and then 30 columns")
}

func TestTableCellJoinsIndentedJSON(t *testing.T) {
	cell := valuetext.Cell{Bytes: []byte("{\n  \"a\": 1\n}")}
	view := Record{Fields: []Field{{"data", cell}}}
	assert.Equal(t, "data  {\"a\": 1}\n", printed(t, Printer{Terminal: true}, view), "text format")
	assert.Contains(t, printed(t, Printer{Terminal: true, Format: "wide"}, view), `{\n  "a"`, "wide format")
}

func FuzzWrapAfter(f *testing.F) {
	for _, text := range []string{"", "   ", strings.Repeat(" ", 99) + "a", strings.Repeat("語", 50), strings.Repeat("a,b c&", 30)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = Escape(text)
		var joined string
		for _, line := range wrapAfter(blanks(4), palette.Good.Text(text), 40) {
			assert.LessOrEqual(t, Width(line.Plain), 40, "width of %q", line.Plain)
			joined += line.Plain
		}
		assert.Equal(t, strings.ReplaceAll(text, " ", ""), strings.ReplaceAll(joined, " ", ""), "wrapped text without blanks")
	})
}
