package zkcli

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// word is the pattern that zkCli.sh uses to split a line into words.
var word = regexp.MustCompile(`\s*([^"'\s]\S*|"[^"]*"|'[^']*')\s*`)

// FuzzWords checks that splitWords splits a line in the same way as zkCli.sh.
func FuzzWords(f *testing.F) {
	for _, line := range []string{`ls /`, `set "/a b" 'it "is"'  x`, `a"b c" "d"e`, `"`, `'a "b`, `create /a ""`, " \t ", `"a'b" 'c`, `get /漢字`} {
		f.Add(line)
	}

	f.Fuzz(func(t *testing.T, line string) {
		var want []string
		for _, m := range word.FindAllStringSubmatch(line, -1) {
			w := m[1]
			if w[0] == '"' || w[0] == '\'' {
				w = w[1 : len(w)-1]
			}
			want = append(want, w)
		}

		if strings.ContainsRune(line, '\v') {
			return // \s matches a vertical tab in Java but not in Go
		}
		if got := splitWords(line); !slices.Equal(got, want) {
			t.Errorf("%q is split into %q, want %q", line, got, want)
		}
	})
}

func TestParseSeparatesFlagsFromArguments(t *testing.T) {
	for line, want := range map[string]string{
		"-s /a": "s= /a", "/a -sv 3": "s= v=3 /a", "-v3 /a": "v=3 /a", "-v=3 /a": "v=3 /a", "-- -s": " -s", "/a -": " /a -",
	} {
		c, err := parse("sv:", nil, strings.Fields(line))
		require.NoError(t, err, "parse(%q)", line)

		var got []string
		for _, flag := range []byte("sv") {
			if c.hasFlag(flag) {
				got = append(got, string(flag)+"="+c.flags[flag])
			}
		}
		assert.Equal(t, want, strings.Join(got, " ")+" "+strings.Join(c.args, " "), "parse(%q)", line)
	}

	for _, line := range []string{"-x /a", "/a -v", "/a -1", "--s"} {
		if _, err := parse("sv:", nil, strings.Fields(line)); err == nil {
			t.Errorf("parse(%q) succeeded, want an error", line)
		}
	}
}
