package zkcli

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// word is what zkCli.sh takes for one: it searches a line for all that match.
var word = regexp.MustCompile(`\s*([^"'\s]\S*|"[^"]*"|'[^']*')\s*`)

// FuzzWords: a line is split as zkCli.sh splits it.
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
			return // Java takes it for a blank, Go's expressions do not
		}
		if got := splitWords(line); !slices.Equal(got, want) {
			t.Errorf("%q is split into %q, want %q", line, got, want)
		}
	})
}

func TestFlagsAreTakenApart(t *testing.T) {
	for line, want := range map[string]string{
		"-s /a": "s= /a", "/a -sv 3": "s= v=3 /a", "-v3 /a": "v=3 /a", "-v=3 /a": "v=3 /a", "-- -s": " -s", "/a -": " /a -",
	} {
		c, err := parse("sv:", nil, strings.Fields(line))
		var got []string
		for _, flag := range []byte("sv") {
			if c.hasFlag(flag) {
				got = append(got, string(flag)+"="+c.flags[flag])
			}
		}
		if have := strings.Join(got, " ") + " " + strings.Join(c.args, " "); err != nil || have != want {
			t.Errorf("%s: %q, %v, want %q", line, have, err, want)
		}
	}
	for _, line := range []string{"-x /a", "/a -v", "/a -1", "--s"} {
		if _, err := parse("sv:", nil, strings.Fields(line)); err == nil {
			t.Errorf("%s is taken", line)
		}
	}
}
