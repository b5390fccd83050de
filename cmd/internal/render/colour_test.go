package render

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/text/palette"
)

func TestJSONHasAColourForEachKindOfValue(t *testing.T) {
	got := Styled([]byte(`{"a\":":["t\\",-1.5e3,null]}`)).Painted()
	want := "{\n  " + palette.Key.Paint(`"a\":"`) + ": [" + palette.String.Paint(`"t\\"`) + ", " +
		palette.Number.Paint("-1.5e3") + ", " + palette.Literal.Paint("null") + "]\n}"
	assert.Equal(t, want, got, "highlighted JSON")
}

func TestColoursDoNotChangeTableLayout(t *testing.T) {
	sequence := regexp.MustCompile(`\x1b\[[0-9;]*m`)
	marked := func(before, after string) palette.Text {
		return palette.Join(palette.Plain.Text(before), palette.Match.Text("needle"), palette.Plain.Text(after))
	}
	rows := []palette.Text{
		marked("\x1b[2J\t", ""),
		marked(strings.Repeat("a word ", 9), " more"),
		marked(strings.Repeat("語", 40), strings.Repeat("x", 40)), // shortening this cell would hide the match
		palette.Parent.Text("/begin" + strings.Repeat("語", 40) + "end"),
	}
	table := Table[palette.Text]{Rows: Rows(rows), Columns: []Column[palette.Text]{
		{Name: "text", Cell: func(t palette.Text) any { return t }}, {Name: "size", Cell: func(t palette.Text) any { return len(t.Plain) }},
	}}

	for _, width := range []int{40, 41, 42, 80} {
		coloured := printed(t, Printer{Terminal: true, Colour: true, Width: width}, table)
		assert.Equal(t, printed(t, Printer{Terminal: true, Width: width}, table), sequence.ReplaceAllString(coloured, ""), "layout in %d columns", width)

		found := ""
		for _, m := range regexp.MustCompile(string(palette.Match)+`m(\w+)`).FindAllStringSubmatch(coloured, -1) {
			found += m[1]
		}
		assert.Equal(t, strings.Repeat("needle", 3), found, "highlighted text in %d columns:\n%s", width, coloured)
	}

	assert.NotRegexp(t, sequence, printed(t, Printer{Colour: true}, table), "piped output must have no colours")
}
