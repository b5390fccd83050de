package render

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
)

type row struct {
	Path string    `json:"path"`
	Size int       `json:"size"`
	Made time.Time `json:"-"`
	Payload
}

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func table(rows ...row) Table[row] {
	return Table[row]{Rows: Rows(rows), Columns: []Column[row]{
		{Name: "path", Cell: func(r row) any { return r.Path }},
		{Name: "dataSize", Cell: func(r row) any { return Size(r.Size) }},
		{Name: "made", Cell: func(r row) any { return r.Made }, Wide: true},
	}}
}

func show(t *testing.T, p Printer, v View) string {
	t.Helper()
	var b strings.Builder
	p.Out, p.Now = &b, func() time.Time { return now }
	require.NoError(t, p.Print(v))
	return b.String()
}

func TestPrinterRendersTablesRecordsAndValuesAsTextJSONAndYAML(t *testing.T) {
	a, b := row{"/a", 1, now.Add(-3 * time.Minute), Bytes([]byte("x\n"))}, row{"/b\x1b[2J", 123456, time.Time{}, Bytes([]byte{0xff})}
	rec := Record{Value: a, Fields: []Field{{"path", a.Path}, {"czxid", Hex(31)}, {"age", Span(1234567 * time.Nanosecond)}}}
	tree := Tree[string]{Root: "/", Label: func(s string) string { return s }, Children: func(s string) []string {
		return map[string][]string{"/": {"a", "b"}, "a": {"c"}}[s]
	}}

	for _, c := range []struct {
		name string
		p    Printer
		v    View
		want string
	}{
		{"table in a pipe has no heading", Printer{}, table(a, b), "/a\t1\n/b\x1b[2J\t123456\n"},
		{"table on a terminal", Printer{Terminal: true}, table(a, b), "PATH       DATASIZE\n/a              1 B\n/b\\x1b[2J  123.5 kB\n"},
		{"empty table on a terminal", Printer{Terminal: true}, table(), ""},
		{"wide characters stay in their column", Printer{Terminal: true}, table(row{"/日本", 1, now, Payload{}}, row{"/e\u0301é", 1, now, Payload{}}), "PATH   DATASIZE\n/日本       1 B\n/e\u0301é         1 B\n"},
		{"wide on a terminal", Printer{Terminal: true, Format: "wide"}, table(a), "PATH  DATASIZE  MADE\n/a         1 B  3m ago\n"},
		{"wide in a pipe", Printer{Format: "wide"}, table(a), "/a\t1\t2026-03-01T11:57:00.000Z\n"},
		{"json list", Printer{Format: "json"}, table(a, b), "[\n{\"path\":\"/a\",\"size\":1,\"data\":\"x\\n\"},\n{\"path\":\"/b\\u001b[2J\",\"size\":123456,\"data_b64\":\"/w==\"}\n]\n"},
		{"json empty list", Printer{Format: "json"}, table(), "[]\n"},
		{"yaml list", Printer{Format: "yaml"}, table(a), "- path: /a\n  size: 1\n  data: |\n    x\n"},
		{"yaml empty list", Printer{Format: "yaml"}, table(), "[]\n"},
		{"record in a pipe", Printer{}, rec, "path\t/a\nczxid\t0x1f\nage\t1.234567ms\n"},
		{"record on a terminal", Printer{Terminal: true}, rec, "path   /a\nczxid  0x1f\nage    1.23ms\n"},
		{"record as json", Printer{Format: "json"}, rec, "{\"path\":\"/a\",\"size\":1,\"data\":\"x\\n\"}\n"},
		{"colour", Printer{Terminal: true, Colour: true}, Record{Fields: []Field{{"state", State{Word: "down", Bad: true}}}}, "\x1b[2mstate\x1b[0m  \x1b[31mdown\x1b[0m\n"},
		{"no colour in a pipe", Printer{Colour: true}, Record{Fields: []Field{{"state", State{Word: "down", Bad: true}}}}, "state\tdown\n"},
		{"tree", Printer{}, tree, "/\n├── a\n│   └── c\n└── b\n"},
		{"data in a pipe is exact", Printer{}, Data{Items: []Datum{{Bytes: []byte("a\x00\x1b")}, {Bytes: []byte("b")}}, Many: true}, "a\x00\x1bb"},
		{"data on a terminal is escaped", Printer{Terminal: true}, Data{Items: []Datum{{Bytes: []byte("a\tb\n\x1b[2J\xff\u202e")}}}, "a\tb\n\\x1b[2J\\xff\\u202e\n"},
		{"json on a terminal is indented", Printer{Terminal: true}, Data{Items: []Datum{{Bytes: []byte(`{"n":1.0}`)}}}, "{\n  \"n\": 1.0\n}\n"},
		{"binary data on a terminal is shortened", Printer{Terminal: true}, Data{Items: []Datum{{Bytes: bytes.Repeat([]byte("\xff"), 2000)}}}, "(2.0 kB of binary data; showing 256 bytes, or all with -o wide)\n" + hex.Dump([]byte(strings.Repeat("\xff", 256)))},
		{"several values on a terminal", Printer{Terminal: true}, Data{Items: []Datum{{Name: "/a", Bytes: []byte("1")}, {Name: "/b"}}, Many: true}, "/a\n1\n\n/b\n"},
		{"several values as json", Printer{Format: "json"}, Data{Items: []Datum{{Value: 1}}, Many: true}, "[\n1\n]\n"},
		{"stream as json", Printer{Format: "json"}, Stream[row]{Events: Rows([]row{a, a})}, strings.Repeat("{\"path\":\"/a\",\"size\":1,\"data\":\"x\\n\"}\n", 2)},
		{"stream as text", Printer{}, Stream[row]{Events: Rows([]row{a}), Columns: table().Columns}, "/a\t1\n"},
		{"stream as yaml", Printer{Format: "yaml"}, Stream[int]{Events: Rows([]int{1, 2})}, "---\n1\n---\n2\n"},
		{"text", Printer{}, Text{Text: "/a"}, "/a\n"},
		{"text of several lines", Printer{}, Text{Text: "a\tb\nc"}, "a\tb\nc\n"},
		{"text of one line", Printer{}, Text{Text: "a\tb\nc", OneLine: true}, `a\tb\nc` + "\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			assert.Equal(t, c.want, show(t, c.p, c.v), "printed output")
		})
	}
}

// TestBorderedTableEscapesCellsAndRightAlignsNumbers checks that headings keep their case, cells are escaped but not
// wrapped, and numbers are right-aligned.
func TestBorderedTableEscapesCellsAndRightAlignsNumbers(t *testing.T) {
	long := "/a/" + strings.Repeat("long word ", 20)
	got := show(t, Printer{Format: "table"}, table(row{Path: long, Size: 5}, row{Path: "/\x1b", Size: 12345678}))
	for _, want := range []string{"│ dataSize │", long, `/\x1b `, "│      5 B │", "│  12.3 MB │"} {
		assert.Contains(t, got, want, "bordered table")
	}
}

func TestNumericColumnHeadingIsRightAligned(t *testing.T) {
	v := table(row{Path: "/a", Size: 123456})
	v.Columns[1].Name = "n"
	assert.Equal(t, "PATH         N\n/a    123.5 kB\n", show(t, Printer{Terminal: true}, v), "printed table")
}

// TestTableColumnsStayAlignedWhenThereAreTooManyRowsToBuffer prints more rows than the printer buffers at once. Later
// rows must keep the same column widths, and the heading must appear only once.
func TestTableColumnsStayAlignedWhenThereAreTooManyRowsToBuffer(t *testing.T) {
	rows := make([]row, batchRows+1)
	for i := range rows {
		rows[i] = row{Path: "/a", Size: i}
	}
	rows[0].Path = "/the-longest"
	lines := strings.Split(show(t, Printer{Terminal: true}, table(rows...)), "\n")
	require.Len(t, lines, batchRows+3, "printed lines")
	assert.Equal(t, "/a               500 B", lines[batchRows+1], "first row of the second batch")
}

func TestTablePrintingStopsAfterWriteError(t *testing.T) {
	made := 0
	endless := Table[row]{Columns: table().Columns, Rows: func(yield func(row, error) bool) {
		for made = 1; yield(row{Path: "/a"}, nil); made++ {
		}
	}}
	gone := errors.New("gone")
	for _, format := range []string{"text", "json", "yaml"} {
		err := Printer{Out: &failingWriter{1 << 17, gone}, Format: format}.Print(endless)
		assert.EqualError(t, err, gone.Error(), "printing %s must report the write error once", format)
		assert.GreaterOrEqual(t, made, 1000, "rows generated for 128 KiB of %s", format)
	}
}

// failingWriter returns err once more than room bytes have been written.
type failingWriter struct {
	room int
	err  error
}

func (f *failingWriter) Write(b []byte) (int, error) {
	if f.room -= len(b); f.room < 0 {
		return 0, f.err
	}
	return len(b), nil
}

// When the row iterator fails, Print must write the earlier rows and return the error. Partial JSON output must be
// invalid, so that it cannot be mistaken for a complete array.
func TestTablePrintsEarlierRowsWhenRowIteratorFails(t *testing.T) {
	bad := errors.New("bad")
	seq := iter.Seq2[row, error](func(yield func(row, error) bool) {
		_ = yield(row{Path: "/a"}, nil) && yield(row{}, bad)
	})

	for _, p := range []Printer{{}, {Terminal: true}, {Format: "json"}, {Format: "yaml"}} {
		var b strings.Builder
		p.Out = &b
		assert.ErrorIs(t, p.Print(Table[row]{Rows: seq, Columns: table().Columns}), bad, "Print with %+v", p)
		assert.Contains(t, b.String(), "/a", "output of %+v", p)
		if p.Format == "json" {
			assert.False(t, json.Valid([]byte(b.String())), "the partial output %q must not be valid JSON", b.String())
		}
	}
}

func TestUnknownOutputFormatsAreRejected(t *testing.T) {
	assert.ErrorIs(t, Printer{Out: io.Discard, Format: "xml"}.Print(table()), ErrFormat, "printing as XML")
	for _, f := range Formats() {
		assert.NoError(t, CheckFormat(f), "CheckFormat(%q)", f)
	}
	assert.Error(t, CheckFormat(""), "CheckFormat with an empty name")
}

func TestSizesAndTimesAreFormattedInHumanReadableUnits(t *testing.T) {
	for n, want := range map[int64]string{0: "0 B", 999: "999 B", 1000: "1.0 kB", 999_950: "1.0 MB", 1 << 20: "1.0 MB", 1 << 60: "1152921.5 TB"} {
		assert.Equal(t, want, valuetext.FormatSize(n), "valuetext.FormatSize(%d)", n)
	}
	p := textWriter{terminal: true, now: now}
	for d, want := range map[time.Duration]string{
		0: "less than a second ago", 59 * time.Second: "59s ago", -time.Hour: "in 1h", 47 * time.Hour: "47h ago", 48 * time.Hour: "2d ago", 3 * 365 * 24 * time.Hour: "3y ago",
	} {
		assert.Equal(t, want, p.formatTime(now.Add(-d)), "formatTime for an age of %v", d)
	}
	assert.Equal(t, "-", p.formatTime(time.UnixMilli(0)), "formatTime for the Unix epoch")
}

// FuzzEscape checks that Escape leaves no control characters or invalid UTF-8, and does not change printable ASCII.
func FuzzEscape(f *testing.F) {
	f.Add("plain")
	f.Add("\x1b]0;title\x07\u009b31m\xc3\u2028")

	f.Fuzz(func(t *testing.T, s string) {
		for _, r := range Escape(s) {
			if valuetext.IsControl(r) || (r == '\uFFFD' && !strings.ContainsRune(s, '\uFFFD')) {
				t.Errorf("Escape(%q) = %q, want %q to be escaped", s, Escape(s), r)
			}
		}

		if !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' }) && Escape(s) != s {
			t.Errorf("Escape(%q) = %q, want it unchanged", s, Escape(s))
		}
	})
}

// FuzzYAML checks that any string survives a round trip through YAML output.
func FuzzYAML(f *testing.F) {
	f.Add("a: b", "")
	f.Add("yes\r\n\x7f\u0085\u2028", "- 0x1f")
	f.Add("\x00", "\ufeff ")

	f.Fuzz(func(t *testing.T, path, data string) {
		path = strings.ToValidUTF8(path, "?")
		in := row{Path: path, Size: 7, Payload: Bytes([]byte(data))}

		var out struct {
			Path    string
			Size    int
			Data    *string
			DataB64 *string `yaml:"data_b64"`
		}

		text := show(t, Printer{Format: "yaml"}, Record{Value: in})
		require.NoError(t, yaml.Unmarshal([]byte(text), &out), "parsing %q", text)
		assert.Equal(t, path, out.Path, "path in %q", text)
		assert.Equal(t, 7, out.Size, "size in %q", text)
		assert.Equal(t, in.Data, out.Data, "data in %q", text)
	})
}

// FuzzTerminalFormats checks that JSON and YAML on a terminal contain no control characters, and still decode to the
// original value.
func FuzzTerminalFormats(f *testing.F) {
	f.Add("plain")
	f.Add("\u009b31m \u202e\u2066 \u007f\u0085\u2028\x1b[2J\n\t\u00e9\U0001f600")

	f.Fuzz(func(t *testing.T, s string) {
		s = strings.ToValidUTF8(s, "?")
		for _, format := range []string{"json", "yaml"} {
			for name, v := range map[string]View{"record": Record{Value: row{Path: s}}, "table": table(row{Path: s})} {
				text := show(t, Printer{Format: format, Terminal: true}, v)
				for _, r := range text {
					if r != '\n' && valuetext.IsControl(r) {
						t.Errorf("the %s %s of %q contains %q, want it escaped", format, name, s, r)
					}
				}

				var one row
				all := []row{{}}
				var to any = &one
				if name == "table" {
					to = &all
				}
				require.NoError(t, yaml.Unmarshal([]byte(text), to), "parsing %q", text) // the YAML parser also reads JSON
				assert.Equal(t, s, one.Path+all[0].Path, "path decoded from the %s %s", format, name)
			}
		}
	})
}
