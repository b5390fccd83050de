package javaconf_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/javaconf"
)

func TestPropertiesFilesAreParsedAsInJava(t *testing.T) {
	type props = []javaconf.Property
	for _, c := range []struct {
		name, text string
		want       props
	}{
		{"empty", "", nil},
		{"separators", "a=1\nb:2\nc 3\nd\t=\t4\ne : = 5\n", props{{"a", "1", 1}, {"b", "2", 2}, {"c", "3", 3}, {"d", "4", 4}, {"e", "= 5", 5}}},
		{"no value", "a\nb=\n", props{{"a", "", 1}, {"b", "", 2}}},
		{"comments", "# a=1\n  ! b=2\n\n \t\nc=3 # no comment\n", props{{"c", "3 # no comment", 5}}},
		{"line ends", "a=1\rb=2\r\nc=3", props{{"a", "1", 1}, {"b", "2", 2}, {"c", "3", 3}}},
		{"continued", "a=1,\\\n   2,\\\r\n\t3\nb=4", props{{"a", "1,2,3", 1}, {"b", "4", 4}}},
		{"continued by a comment sign", "a=1\\\n#2\n", props{{"a", "1#2", 1}}},
		{"continued by an empty line", "a=1\\\n\nb=2", props{{"a", "1", 1}, {"b", "2", 3}}},
		{"escaped backslash does not continue the line", "a=1\\\\\nb=2", props{{"a", `1\`, 1}, {"b", "2", 2}}},
		{"comments cannot be continued", "# a\\\nb=2", props{{"b", "2", 2}}},
		{"backslash at the end of the file", "a=1\\", props{{"a", "1", 1}}},
		{"a lone backslash", "\\\n\na=1", props{{"a", "1", 3}}},
		{"escapes", `a\ b\=c=\ x\ty\u00e4\q\\`, props{{"a b=c", " x\tyäq\\", 1}}},
		{"surrogate pair", `a=\ud83d\ude00`, props{{"a", "😀", 1}}},
		{"trailing blanks stay", "a=1  ", props{{"a", "1  ", 1}}},
		{"UTF-8 stays", "a=/dätä", props{{"a", "/dätä", 1}}},
		{"duplicate key", "a=1\na=2", props{{"a", "1", 1}, {"a", "2", 2}}},
	} {
		got, err := javaconf.Properties(c.text)
		require.NoError(t, err, "%s: Properties(%q)", c.name, c.text)
		assert.Equal(t, c.want, got, "%s: Properties(%q)", c.name, c.text)
	}

	for _, text := range []string{`a=\u12`, `a=\u12g4`, "ok=1\nb=\\u"} {
		if got, err := javaconf.Properties(text); err == nil {
			t.Errorf("Properties(%q) = %v, want an error", text, got)
		}
	}
}
