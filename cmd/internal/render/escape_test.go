package render

import (
	"iter"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// testSearch is a search in which each row is both the path and the text of a match.
type testSearch struct{ Table[string] }

func (s testSearch) Matches() iter.Seq2[Match, error] {
	return func(yield func(Match, error) bool) {
		for row, err := range s.Rows {
			if !yield(Match{Path: row, Line: 1, Text: palette.Match.Text(row)}, err) {
				return
			}
		}
	}
}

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
		"matches":     testSearch{table(text)},
		"log": testLog{width: func() int { return 80 }, Stream: Stream[LogEntry]{Events: Rows([]LogEntry{{
			Kind: palette.Good.Text(text), Path: text, Details: text, Note: text,
			Value: []byte(text), Diff: []string{text, "+" + text}, Removed: []string{text}, Added: []string{text},
		}})}},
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

func TestDecodedNamesAreEscaped(t *testing.T) {
	const name = "dubbo%3A%2F%2Fh%1b%5B2J%0a%ff"
	for kind, view := range map[string]View{
		"path cell": Record{Fields: []Field{{"path", Path(name)}}},
		"matches":   testSearch{Table[string]{Rows: Rows([]string{name})}},
		"log":       logOf(80, LogEntry{Path: name}),
		"children":  logOf(80, LogEntry{Added: []string{name}}),
	} {
		require.Contains(t, printed(t, terminalAtNoon(), view), `dubbo://h\x1b[2J\n\xff`, kind)
	}
}
