package valuetext

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDiffComparesDecodedValues(t *testing.T) {
	packed := func(text string) string {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		_, err := z.Write([]byte(text))
		require.NoError(t, err)
		require.NoError(t, z.Close())
		return b.String()
	}

	for _, c := range []struct{ name, before, after, want string }{
		{"text", "a", "b", `^$`},
		{"compressed JSON", packed(`{"a":1,"b":2}`), packed(`{"a":1,"b":3}`), `^-\.b 2\n\+\.b 3$`},
		{"compression only", "a", packed("a"), `only the encoding`},
		{"too large", "a", packed(strings.Repeat("a", maxDecompressedBytes+1)), `^$`},
		{"printable runs", "\x00same\x00chk-1", "\x00same\x00chk-2", `^-chk-1\n\+chk-2\n\(binary`},
		{"last byte", strings.Repeat("\x00", 513), strings.Repeat("\x00", 512) + "\x01", `^-00000200  00 .*\n\+00000200  01 .*$`},
		{"long dump", "", strings.Repeat("\x00", 5000), `^(\+.*\n){32}\(binary`},
	} {
		assert.Regexp(t, c.want, strings.Join(Diff([]byte(c.before), []byte(c.after), false), "\n"), c.name)
	}
}

func TestLineShowsShortBinaryValuesInFull(t *testing.T) {
	for data, want := range map[string]string{
		"\x00\x00\x00\x05":                    `\x00\x00\x00\x05`,
		"\x00\x00\x00\xc8":                    `\x00\x00\x00\xc8`,
		"\x00first\x00\x00\x00\x00\x00second": "first · second (17 B of binary data)",
		strings.Repeat("\x00", 17):            "(17 B of binary data)",
	} {
		assert.Equal(t, want, Decode([]byte(data)).Line(100), "line for %q", data)
	}
}

func FuzzLine(f *testing.F) {
	f.Add([]byte("\x00\x1b[2J\xc2\x9b\n" + strings.Repeat("text", 40)))
	for _, data := range []string{"\x00\x1b[2J", "PBUF\n\x02\x1b[", "Gr\xf6\xdfe", "dubbo%3A%2F%2Fh%3A1%2F%1b", `{"a":[1]}`} {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, width := range []int{20, 100, Whole} {
			line := Decode(data).Line(width)
			assert.Equal(t, Escape(line, ""), line, "Line must escape control characters")
			assert.LessOrEqual(t, utf8.RuneCountInString(line), width, "length of %q", line)
		}
	})
}
