package render

import (
	"bytes"
	"compress/zlib"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
)

func printed(t *testing.T, p Printer, v View) string {
	t.Helper()
	var b strings.Builder
	p.Out = &b
	require.NoError(t, p.Print(v))
	return b.String()
}

func encodedValues() map[string]string {
	var solr bytes.Buffer
	z := zlib.NewWriter(&solr)
	z.Write([]byte(`{"shards":1}`))
	z.Close()

	const server = "\n\x08\n\x03hb1\x10\x80}\x10\x00"
	const fields = "by field number)\n1: {\n  1: \"hb1\"\n  2: 16000\n}\n2: 0\n"
	deep := strings.Repeat("[", 5000) + strings.Repeat("]", 5000)
	return map[string]string{
		solr.String():                         fmt.Sprintf("(12 B, stored compressed in %d B)\n{\n  \"shards\": 1\n}", solr.Len()),
		server:                                "(looks like protobuf, " + fields,
		"\xff\x00\x00\x00\x02idPBUF" + server: "(HBase protobuf, " + fields,
		"Gr\xf6\xdfe in Metern":               `Gr\xf6\xdfe in Metern`,
		"dubbo%3A%2F%2Fh%3A1%2F%1b":           "(URL-decoded)\ndubbo://h:1/\\x1b",
		`{"isr":[1,"]",[]],"a":[[2]]}`:        "{\n  \"isr\": [1, \"]\", []],\n  \"a\": [\n    [2]\n  ]\n}",
		deep:                                  deep,
		"100%25":                              "100%25",
		"hi":                                  "hi", // shown as text, although these bytes are also valid protobuf
		"PBUF":                                "PBUF",
	}
}

// A value that is written to a pipe must keep its exact bytes.
func TestZnodeValuesAreDecodedOnlyForDisplay(t *testing.T) {
	for data, want := range encodedValues() {
		if got := Styled([]byte(data)).Plain; got != want {
			t.Errorf("%.40q is shown as %.200q, want %.200q", data, got, want)
		}
		assert.Equal(t, data, printed(t, Printer{}, Data{Items: []Datum{{Bytes: []byte(data)}}}), "piped value")
	}
}

func FuzzReadable(f *testing.F) {
	for data := range encodedValues() {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		text, line := Styled(data).Plain, Preview(data, 20)
		assert.Equal(t, valuetext.Escape(text, "\n\t"), text, "Styled must escape control characters")
		assert.Equal(t, Escape(line), line, "Preview must escape control characters")
		assert.LessOrEqual(t, Width(line), 20, "width of the preview %q", line)
	})
}

func TestTablesFitTheWindow(t *testing.T) {
	numbers := make([]int, batchRows+2)
	numbers[batchRows] = 70 // this long path arrives after the first rows have been printed
	table := Table[int]{Rows: Rows(numbers), Columns: []Column[int]{
		{Name: "path", Cell: func(n int) any { return "/begin" + strings.Repeat("語", n) + "end" }},
	}}
	for i := range 9 {
		table.Columns = append(table.Columns, Column[int]{Name: fmt.Sprint("figure", i), Cell: func(n int) any { return n }})
	}

	for _, p := range []Printer{{Width: 40}, {Width: 80}, {Width: 80, Format: "table"}} {
		p.Terminal = true
		text := printed(t, p, table)
		for line := range strings.Lines(text) {
			require.LessOrEqual(t, Width(line), p.Width, "width of %q with %+v", line, p)
		}
		assert.Equal(t, len(numbers), strings.Count(text, "end"), "names that keep their ending with %+v:\n%s", p, text[len(text)-400:])
		assert.Contains(t, text, "figure8,", "note about omitted columns with %+v", p)
	}

	for _, p := range []Printer{{Width: 40}, {Width: 40, Terminal: true, Format: "wide"}} {
		assert.NotContains(t, printed(t, p, table), "…", "%+v must not shorten cells", p)
	}
}

func TestNoteOnDroppedColumnsAlsoNamesWideColumns(t *testing.T) {
	cell := func(int) any { return strings.Repeat("x", 20) }
	table := Table[int]{Rows: Rows([]int{1}), Columns: []Column[int]{
		{Name: "server", Cell: cell}, {Name: "role", Cell: cell}, {Name: "fsync", Cell: cell}, {Name: "version", Cell: cell, Wide: true},
	}}

	assert.Contains(t, printed(t, Printer{Terminal: true, Width: 50}, table), "(-o wide also shows fsync, version)\n", "table in a narrow window")
	assert.NotContains(t, printed(t, Printer{Terminal: true, Width: 80}, table), "-o wide", "table that fits")
}

func TestPathsShortenedToFitATableRemainDistinguishable(t *testing.T) {
	regions := []string{"eu", "us", "asia"}
	text := printed(t, Printer{Terminal: true, Width: 40}, Table[string]{Rows: Rows(regions), Columns: []Column[string]{
		{Name: "path", Cell: func(region string) any { return "/brokers/topics/payments-" + region + "/partitions/0/state" }},
		{Name: "size", Cell: func(string) any { return 1 }},
	}})
	for _, region := range regions {
		assert.Contains(t, text, region, "table with shortened paths")
	}
}

func TestNarrowTablesDoNotTruncateSentences(t *testing.T) {
	table := Table[string]{Rows: Rows([]string{"raise the limit on all of the servers"})}
	for _, name := range []string{"rule", "evidence", "advice"} {
		table.Columns = append(table.Columns, Column[string]{Name: name, Cell: func(s string) any { return s }})
	}
	for _, width := range []int{40, 80} {
		text := printed(t, Printer{Terminal: true, Width: width}, table)
		assert.Equal(t, 3, strings.Count(text, "servers"), "complete sentences in %d columns:\n%s", width, text)
	}
}

func TestJSONAddsAHexFieldForNumericIDs(t *testing.T) {
	value := json.RawMessage(`{"data":"{\"zxid\":1}\\","after":["zxid"],"zxid":"0x1","ephemeralOwner":-2}`)
	want := strings.TrimSuffix(string(value), "}") + `,"ephemeralOwner_hex":"0xfffffffffffffffe"}` + "\n"
	assert.Equal(t, want, printed(t, Printer{Format: "json"}, Silent{value}), "JSON output")
}
