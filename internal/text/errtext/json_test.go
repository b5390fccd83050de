package errtext

import "testing"

func TestJSONFindsTheFirstMistake(t *testing.T) {
	for text, want := range map[string]int{``: 0, `[1,]`: 3, `[1`: 2, `{} x`: 3, `{“a”}`: 1, `[True]`: 1, "[\"a\nb\"]": 3} {
		if got, reason := JSON(text); got != want || reason == "" {
			t.Errorf("JSON(%q) = %d, %q, want the offset %d and a reason", text, got, reason, want)
		}
	}
}
