package jsondiff

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

func TestOnlyJSONWithOneMeaningIsComparedByField(t *testing.T) {
	for name, value := range map[string]string{
		"stray brace":    `{"n":1}}`,
		"stray bracket":  `[1]]`,
		"two values":     `{} {}`,
		"Latin-1":        "{\"n\":\"\xe4\"}",
		"repeated name":  `{"n":1,"n":2}`,
		"half a pair":    `{"n":"\uD800"}`,
		"half in a name": `{"\udc00":1}`,
		"blank":          " ",
		"deep":           strings.Repeat("[", 9000) + strings.Repeat("]", 9000),
		"long paths":     `{"` + strings.Repeat("k", 500_000) + `":[` + strings.Repeat("0,", 200_000) + `0]}`,
	} {
		if _, ok := Diff([]byte("{}"), []byte(value)); ok {
			t.Errorf("%s is compared by field", name)
		}
	}
	lines, ok := Diff([]byte(`{"a":"\ud83d\ude00","b":[]}`), []byte(` {"b": [ ], "a": "😀"}`))
	if !ok || len(lines) > 0 {
		t.Errorf("another form: %q, %v", lines, ok)
	}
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
		if ok && (len(lines) == 0) != reflect.DeepEqual(decode(a), decode(b)) {
			t.Errorf("%s to %s: %q", a, b, lines)
		}
	})
}
