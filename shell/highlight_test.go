package shell

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// highlighted lists command lines with their expected syntax highlighting. The notation c‹get› means that "get" has the
// style that styleLetters abbreviates as c.
var highlighted = []string{
	`c‹get› f‹-s› /a`,
	`b‹gte› /a`,
	`c‹get› f‹--field=›q‹'.a b'› /q‹"my app"›/key -1 -`,
	`c‹get› /a o‹&&› b‹x› o‹||› c‹get› o‹$?› o‹&›`,
	`c‹get› /ao‹;› c‹get› /b`,
	`c‹get› /ao‹;›`,
	`c‹get› /a a;b`,
	`c‹get› /a o‹|› c‹wc› f‹-c› o‹>› out`,
	`c‹get› /a q‹'still open ; | ›`,
	`c‹get› /a b‹a"b c"d›`,
	`c‹get› /a it\'s {q‹"a"›:1}`,
	`c‹get› f‹--› -x`,
	`c‹get› /a  n‹# get 'x'›`,
	`o‹!›c‹awk› aq‹"b"›c o‹&&› c‹date›`,
	`o‹!› c‹date›`,
	"c‹get› - o‹<<END›o‹\n›n‹text\nEND\n›c‹get› 日本",
}

var styleLetters = map[palette.Style]string{
	palette.Command: "c", palette.Bad: "b", palette.Flag: "f", palette.Quoted: "q", palette.Operator: "o", palette.Faint: "n",
}

func withoutMarks(line string) string {
	for _, letter := range styleLetters {
		line = strings.ReplaceAll(line, letter+"‹", "")
	}
	return strings.ReplaceAll(line, "›", "")
}

func shellWithGetCommand() *Shell {
	return &Shell{FindCommand: func(words []string) ([]int, bool) { return []int{0}, words[0] == "get" }}
}

func TestHighlightColoursCommandsFlagsQuotesAndOperators(t *testing.T) {
	for _, want := range highlighted {
		text, got := shellWithGetCommand().highlight(withoutMarks(want)), ""
		for part := range text.Parts(0, len(text.Plain)) {
			if part.Style == palette.Plain {
				got += text.Plain[part.From:part.To]
			} else {
				got += styleLetters[part.Style] + "‹" + text.Plain[part.From:part.To] + "›"
			}
		}
		assert.Equal(t, want, got, "highlighted line")
	}
}

func FuzzColoursKeepTheLine(f *testing.F) {
	for _, line := range highlighted {
		f.Add(withoutMarks(line))
	}
	f.Fuzz(func(t *testing.T, line string) {
		text, at := shellWithGetCommand().highlight(line), 0
		for _, s := range text.Spans {
			if s.From < at || s.To <= s.From || s.To > len(line) {
				t.Fatalf("highlight(%q) has the spans %v, want ordered, non-empty spans within the line", line, text.Spans)
			}
			at = s.To
		}
		assert.Equal(t, line, text.Plain, "text after highlighting")
	})
}
