package render

import (
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/palette"
)

var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.Local)

// testLog is a log in a window whose width is returned by width.
type testLog struct {
	Stream[LogEntry]

	width func() int
}

func (l testLog) Entries() iter.Seq2[LogEntry, error] { return l.Events }

func (l testLog) Width() int { return l.width() }

// logOf returns a log in a window of the given width. By default, an entry is a change at noon.
func logOf(width int, entries ...LogEntry) testLog {
	for i := range entries {
		e := &entries[i]
		if e.Kind.Plain == "" {
			e.Kind = palette.Hint.Text("changed")
		}
		if e.Time.IsZero() {
			e.Time = noon
		}
	}
	return testLog{Events: Rows(entries), width: func() int { return width }}
}

func terminalAtNoon() Printer {
	return Printer{Terminal: true, Now: func() time.Time { return noon }}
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
		{"line without a newline", []LogEntry{{Path: "/a", Value: []byte("on")}}, head + "/a\n    on\n"},
		{"line with a newline", []LogEntry{{Path: "/a", Value: []byte("on\n")}}, head + "/a\n    on\\n\n"},
		{"only a newline", []LogEntry{{Path: "/a", Value: []byte("\n")}}, head + "/a\n    \\n\n"},
		{"two lines", []LogEntry{{Path: "/a", Value: []byte("a\nb\n")}}, head + "/a\n    a\n    b\n"},
		{"JSON with a newline", []LogEntry{{Path: "/a", Value: []byte("[1]\n")}}, head + "/a\n    [1]\n"},
		{
			"protobuf with one field",
			[]LogEntry{{Path: "/a", Value: []byte("\x08\x01")}},
			head + "/a\n    (looks like protobuf, by field\n    number)\n    1: 1\n",
		},
		{"short JSON", []LogEntry{{Path: "/a", Value: []byte("{\n\"a\":1,\n\"b\":\"x  y\"}")}}, head + "/a\n" + `    {"a": 1, "b": "x  y"}` + "\n"},
		{
			"wrapped diff",
			[]LogEntry{{Path: "/a", Diff: []string{"-1", "+" + strings.Repeat("word ", 8) + "end"}}},
			head + "/a\n    - 1\n    + word word word word word word word\n      word end\n",
		},
	} {
		assert.Equal(t, c.want, printed(t, terminalAtNoon(), logOf(40, c.entries...)), c.name)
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
		p := terminalAtNoon()
		p.Format = c.format

		got := printed(t, p, logOf(80, c.entry))
		assert.Equal(t, c.want, strings.Count(got, "line\n"), "lines of the %s", c.name)
		assert.Equal(t, c.want < 50, strings.Contains(got, "31 more lines"), "whether the %s has a note:\n%s", c.name, got)
	}
}

// A compressed value of a few kilobytes can have millions of lines.
func TestLogDoesNotLayOutOmittedLines(t *testing.T) {
	const lines = 100_000
	for name, entry := range map[string]LogEntry{
		"value": {Value: []byte(strings.Repeat("line\n", lines))},
		"diff":  {Diff: slices.Repeat([]string{"+line"}, lines), DiffIsValue: true},
	} {
		var got string
		allocations := testing.AllocsPerRun(1, func() { got = printed(t, terminalAtNoon(), logOf(80, entry)) })
		assert.Contains(t, got, "99981 more lines", "output for the %s", name)
		assert.Less(t, allocations, lines/10.0, "allocations for the %s", name)
	}
}

func TestLogFollowsTheWidthOfTheWindow(t *testing.T) {
	entry := LogEntry{Path: "/a", Details: "version 1"}
	log := logOf(0, entry, entry)
	width := 130
	log.width = func() int {
		width -= 50
		return width
	}
	assert.Equal(t, 1, strings.Count(printed(t, terminalAtNoon(), log), "version"), "entries with details at 80 and then 30 columns")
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
