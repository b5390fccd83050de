package render

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/palette"
)

func TestEveryViewEscapesControlCharactersOnATerminal(t *testing.T) {
	const text = "a\u202e\x1b]0;b\a\u009b"
	table := func(cell any) Table[string] {
		return Table[string]{Rows: Rows([]string{text}), Columns: []Column[string]{{Name: "name", Cell: func(string) any { return cell }}}}
	}
	for name, view := range map[string]View{
		"string cell": table(text),
		"styled cell": table(palette.Bold.Text(text)),
		"path cell":   table(Path(text)),
		"styled path": table(StyledPath{Path: text, Style: palette.Bold}),
		"matches":     Matches[string]{Table: table(text), Line: func(s string) (string, int, palette.Text) { return s, 1, palette.Match.Text(s) }},
		"log": Log[string]{Stream: Stream[string]{Events: Rows([]string{text})}, Entry: func(s string) LogEntry {
			return LogEntry{
				Kind: palette.Good.Text(s), Path: s, Details: s, Note: s,
				Value: []byte(s), Diff: []string{s, "+" + s}, Removed: []string{s}, Added: []string{s},
			}
		}},
		"state cell": table(State{Word: text}),
		"value cell": table(valuetext.Cell{Bytes: []byte(text)}),
		"other cell": table([]string{text}),
		"names":      Names[string]{Table: table(text), Label: func(s string) (string, string) { return s, "/" }},
		"record":     Record{Value: text, Fields: []Field{{"name", text}}},
		"text":       Text{Value: text, Text: text},
		"data":       Data{Many: true, Items: []Datum{{Name: text, Bytes: []byte(text), Value: text}}},
		"tree": Tree[string]{
			Root: text, Label: func(s string) string { return s }, Children: func(string) []string { return nil },
			Spans: func(s string) []palette.Span { return palette.Bold.Text(s).Spans },
		},
	} {
		for _, format := range Formats() {
			for _, colour := range []bool{false, true} {
				var out strings.Builder
				require.NoError(t, Printer{Out: &out, Format: format, Terminal: true, Colour: colour}.Print(view))
				got := out.String()
				if strings.ContainsAny(got, "\u202e\a\u009b") || strings.Contains(got, "\x1b]") || !strings.Contains(got, "0;b") {
					t.Errorf("%s as %s (colour: %v) = %q, want the text with its control characters escaped", name, format, colour, got)
				}
			}
		}
	}
}
