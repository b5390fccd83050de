package jsondiff

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDiffRejectsInvalidOrOversizedJSON(t *testing.T) {
	for name, value := range map[string]string{
		"stray brace":             `{"n":1}}`,
		"stray bracket":           `[1]]`,
		"two values":              `{} {}`,
		"Latin-1":                 "{\"n\":\"\xe4\"}",
		"repeated name":           `{"n":1,"n":2}`,
		"lone surrogate":          `{"n":"\uD800"}`,
		"lone surrogate in a key": `{"\udc00":1}`,
		"blank":                   " ",
		"deep":                    strings.Repeat("[", 9000) + strings.Repeat("]", 9000),
		"long paths":              `{"` + strings.Repeat("k", 500_000) + `":[` + strings.Repeat("0,", 200_000) + `0]}`,
	} {
		_, ok := Diff([]byte("{}"), []byte(value))
		assert.False(t, ok, "whether Diff accepts the value: %s", name)
	}

	lines, ok := Diff([]byte(`{"a":"\ud83d\ude00","b":[]}`), []byte(` {"b": [ ], "a": "😀"}`))
	assert.True(t, ok, "Diff of equivalent JSON")
	assert.Empty(t, lines, "Diff of equivalent JSON")
}

// The two IDs in this test round to the same float64, so Diff must not compare them as floats.
func TestDiffDistinguishesLargeIntegers(t *testing.T) {
	lines, ok := Diff([]byte(`{"id":9007199254740992}`), []byte(`{"id":9007199254740993}`))
	require.True(t, ok, "Diff accepts both values")
	assert.Equal(t, []string{"-.id 9007199254740992", "+.id 9007199254740993"}, lines, "Diff: changed lines")
}

func FuzzEqualFieldsMeanEqualValues(f *testing.F) {
	f.Add(`{"a":{"b":1}}`, `{"a.b":1}`)
	f.Add(`{"0":1}`, `[1]`)
	f.Add(`{"a":[],"b":null}`, `{"b":null, "a":[]}`)

	f.Fuzz(func(t *testing.T, a, b string) {
		decode := func(s string) (v any) {
			dec := json.NewDecoder(strings.NewReader(s))
			dec.UseNumber()
			dec.Decode(&v)
			return v
		}

		lines, ok := Diff([]byte(a), []byte(b))
		if ok {
			assert.Equal(t, reflect.DeepEqual(decode(a), decode(b)), len(lines) == 0, "whether %s equals %s, given the diff %q", a, b, lines)
		}
	})
}
