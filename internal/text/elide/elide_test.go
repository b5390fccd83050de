package elide

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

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

func TestSiblingsStayDistinguishable(t *testing.T) {
	for _, pattern := range []string{"alpha~ bravo~", "~v1 ~v2 ~v10", "~eu~ ~us~", "~a~1~ ~a~2~ ~b~1~ ~b~2~", "~ ~old", "~日本~ ~日文~"} {
		names := strings.Fields(strings.ReplaceAll(pattern, "~", ".prod.billing.customer-events."))
		for columns := 8; columns < 100; columns++ {
			seen := map[string]bool{}
			for _, name := range names {
				got := Name(palette.Text{Plain: name}, names, columns, width).Plain
				if seen[got] || width(got) > columns {
					t.Errorf("%s in %d columns: %q is ambiguous or too wide", pattern, columns, got)
				}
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
		if width(got) > int(columns) || (utf8.ValidString(name) && !utf8.ValidString(got)) {
			t.Errorf("got %q", got)
		}
	})
}

func TestStart(t *testing.T) {
	for data, want := range map[string]string{"": "", "abc\r\n": "abc", "a\nb": "a b", "日本語の": "日本語…", "\xff\x1b": "\uFFFD "} {
		if got := Preview([]byte(data), 3); got != want {
			t.Errorf("Start(%q) = %q, want %q", data, got, want)
		}
	}
}
