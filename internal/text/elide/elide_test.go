package elide

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/text/palette"
)

func width(text string) (columns int) {
	for _, r := range text {
		if columns++; unicode.Is(unicode.Han, r) {
			columns++
		}
	}
	return columns
}

func TestShortenedSiblingNamesStayDistinct(t *testing.T) {
	for _, pattern := range []string{"alpha~ bravo~", "~v1 ~v2 ~v10", "~eu~ ~us~", "~a~1~ ~a~2~ ~b~1~ ~b~2~", "~ ~old", "~日本~ ~日文~"} {
		names := strings.Fields(strings.ReplaceAll(pattern, "~", ".prod.billing.customer-events."))
		for columns := 8; columns < 100; columns++ {
			seen := map[string]bool{}
			for _, name := range names {
				got := Name(palette.Text{Plain: name}, names, columns, width).Plain
				assert.False(t, seen[got], "%s in %d columns: two names were shortened to %q", pattern, columns, got)
				assert.LessOrEqual(t, width(got), columns, "width of %q", got)
				seen[got] = true
			}
		}
	}
}

func FuzzName(f *testing.F) {
	f.Add("日本語の名前", "日本人", uint8(5))
	f.Add("abc", "abcd", uint8(1))
	f.Add("\xff\xfeab", "", uint8(2))
	f.Fuzz(func(t *testing.T, name, sibling string, columns uint8) {
		got := Name(palette.Text{Plain: name}, []string{sibling}, int(columns), width).Plain
		assert.LessOrEqual(t, width(got), int(columns), "width of %q", got)
		if utf8.ValidString(name) {
			assert.True(t, utf8.ValidString(got), "Name(%q) = %q, want valid UTF-8", name, got)
		}
	})
}

func TestPreviewShortensDataToOnePrintableLine(t *testing.T) {
	for data, want := range map[string]string{"": "", "abc\r\n": "abc", "a\nb": "a b", "日本語の": "日本語…", "\xff\x1b": "\uFFFD "} {
		assert.Equal(t, want, Preview([]byte(data), 3), "Preview(%q)", data)
	}
}
