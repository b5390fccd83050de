package browse

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/render"
)

func rowsOf(t *wrappedText, width int) (rows []string) {
	t.setWidth(width)
	for n := range t.countRows(math.MaxInt) {
		row := ""
		for _, span := range t.draw(n, 0) {
			row += span.Text
		}
		rows = append(rows, row)
	}
	return rows
}

func TestLongValuesWrapAtWordBoundariesAndStayIndented(t *testing.T) {
	for value, want := range map[string]string{
		"jumps over the lazy dog":              "jumps over the|lazy dog",
		"sixteen columns! next\n\nend\n":       "sixteen columns!|next||end",
		"sixteen columns!\nnext":               "sixteen columns!|next",
		"a 0123456789abcdefghij":               "a 0123456789abcd|efghij",
		"日本語日本語日本語":                            "日本語日本語日本|語",
		`{"a":"over the very lazy dog","b":1}`: `{|  "a": "over the|    very lazy|    dog",|  "b": 1|}`,
	} {
		assert.Equal(t, want, strings.Join(rowsOf(newWrappedText(render.Styled([]byte(value))), 16), "|"), "rows of %q", value)
	}
}

func FuzzWrappingAndSearchingLoseNoText(f *testing.F) {
	f.Add(`{"İ":["a b c", 1]}`, "i", uint8(5))
	f.Add("\t\t  Ⱥ 語語\n\n x ", "ⱥ", uint8(0))

	f.Fuzz(func(t *testing.T, value, sought string, columns uint8) {
		text, width := newWrappedText(render.Styled([]byte(value))), 4+int(columns)
		text.highlight(sought)
		rows := rowsOf(text, width)

		withoutBlanks := strings.NewReplacer(" ", "", "\n", "").Replace
		assert.Equal(t, withoutBlanks(text.Plain), withoutBlanks(strings.Join(rows, "")), "text after wrapping")
		for _, row := range rows {
			assert.LessOrEqual(t, render.Width(row), width, "width of %q", row)
		}
	})
}
