package grep

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/text/palette"
)

func TestGrepOptionsDetermineWhichLinesMatch(t *testing.T) {
	const value = "host=db1\r\nport=5432\n\ndb10 a|b\n"
	for _, c := range []struct {
		text string
		opts Options
		want string
	}{
		{"^port=", Options{}, "2:port=5432"},
		{"db1$", Options{}, "1:host=db1"},
		{"^$", Options{}, "3:"},
		{`1\s+port`, Options{}, ""},
		{`5432\n`, Options{}, "1:(the match spans lines)"},
		{"PORT\nHOST", Options{IgnoreCase: true}, "1:host=db1 2:port=5432"},
		{"=", Options{Invert: true}, "3: 4:db10 a|b"},
		{"db1", Options{Word: true}, "1:host=db1"},
		{"port|port=5432", Options{Line: true}, "2:port=5432"},
		{"db", Options{MaxCount: 1}, "1:host=db1"},
		{"db|db[0-9]+", Options{OnlyMatching: true}, "1:db1 4:db10"},
		{"t.", Options{Syntax: Fixed}, ""},
		{`a\|b`, Options{}, "4:db10 a|b"},
		{`^host\|5[0-9]\+`, Options{Syntax: Basic}, "1:host=db1 2:port=5432"},
		{`a|b`, Options{Syntax: Basic}, "4:db10 a|b"},
		{`\<db1\>`, Options{Syntax: Extended}, "1:host=db1"},
	} {
		m, err := Compile(c.text, c.opts)
		require.NoError(t, err, "Compile(%q)", c.text)
		var got []string
		for line := range m.Matches("/a", []byte(value)) {
			got = append(got, fmt.Sprint(line.Line, ":", line.Text))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%q with %+v selects %q, want %q", c.text, c.opts, got, c.want)
		}
	}
}

func TestGrepGivesHintIfPatternUsesPOSIXBasicSyntax(t *testing.T) {
	for text, explained := range map[string]bool{`db1\|db2`: true, `[0-9]\+`: true, `\<db1\>`: true, `db1\\|x`: false, `db\.`: false, `db1|\(`: false} {
		m, err := Compile(text, Options{})
		require.NoError(t, err)
		m.Count([]byte("host=db1"))
		hint := m.SyntaxHint()
		assert.Equal(t, explained, hint != "", "whether %q gets a syntax hint (hint: %q)", text, hint)
	}
}

func TestExcerptShortensLongLineAroundMatchWithoutSplittingCharacters(t *testing.T) {
	m, err := Compile("needle", Options{})
	require.NoError(t, err)
	side := strings.Repeat("日", 100)
	var got string
	for line := range m.Matches("/a", []byte(side+"xneedlex"+side)) {
		got = m.Excerpt(line).Plain
	}
	kept := strings.Repeat("日", 20)
	assert.Equal(t, "…"+kept+"xneedlex"+kept+"…", got, "Excerpt")
}

func TestExcerptHighlightsMatches(t *testing.T) {
	for _, c := range []struct {
		re   string
		opts Options
		want string
	}{
		{"db.", Options{}, "<db1> x<db2> DB3"},
		{"db.", Options{Word: true, IgnoreCase: true}, "<db1> xdb2 <DB3>"},
		{"a|ab", Options{Line: true}, "<ab>"},
		{"^", Options{}, "any"},
		{"x", Options{Invert: true}, "other"},
	} {
		m, err := Compile(c.re, c.opts)
		require.NoError(t, err)
		got := ""
		for line := range m.Matches("/a", []byte(strings.NewReplacer("<", "", ">", "").Replace(c.want))) {
			got = strings.NewReplacer("\x1b["+string(palette.Match)+"m", "<", "\x1b[0m", ">").Replace(m.Excerpt(line).Painted())
		}
		if got != c.want {
			t.Errorf("%s with %+v marks %q, want %q", c.re, c.opts, got, c.want)
		}
	}
}

func FuzzCountAndItsInverseAddUp(f *testing.F) {
	f.Add(`^a\|[b\]\{2\}$`, "a\nbb\n\nc")

	f.Fuzz(func(t *testing.T, text, value string) {
		m, err := Compile(text, Options{Syntax: Basic})
		if err != nil {
			return
		}
		inverse, _ := Compile(text, Options{Syntax: Basic, Invert: true})

		lines := 0
		for range strings.Lines(value) {
			lines++
		}
		if n := m.Count([]byte(value)) + inverse.Count([]byte(value)); n != lines {
			t.Errorf("matching plus non-matching lines = %d, want %d", n, lines)
		}
	})
}

func TestMatchSpansLinesOnlyIfPatternExplicitlyMatchesNewline(t *testing.T) {
	const value = "(s \\n debug:\n  true\n"
	for spans, texts := range map[bool][]string{
		true: {
			`(?s)debug.*true`, `(?is)DEBUG.*TRUE`, `(?ms)debug.*true$`, `debug(?is:.*)true`, `(?s)debug:\s+true`, `(?is)debug[^x]*true`,
			`:\n +true`, `:\n\s*true`, `:[\s\n]+true`, `:(\s|\n)+true`, `:[\r\n]+ +true`, `:\x0a +true`, `:\x{A} +true`, `:\012 +true`, `:[\s\S]*true`,
		},
		false: {
			`debug.*true`, `debug:\s+true`, `debug[^x]*true`, `debug\W+true`, `(?m):$\s+true`, `(?i-s)debug:\s+true`,
			`\\n debug:\s+true`, `\Q\n\E debug:\s+true`, `\(?s[^x]*true`,
		},
	} {
		for _, text := range texts {
			m, err := Compile(text, Options{})
			require.NoError(t, err)
			assert.Equal(t, spans, m.Count([]byte(value)) > 0, "whether %q matches across lines", text)
		}
	}
}
