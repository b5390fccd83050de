package errtext

import (
	"strings"
	"testing"
)

func TestJSONFindsTheFirstMistake(t *testing.T) {
	for text, want := range map[string]int{``: 0, `[1,]`: 3, `[1`: 2, `{} x`: 3, `{“a”}`: 1, `[True]`: 1, "[\"a\nb\"]": 3} {
		if got, reason := JSON(text); got != want || reason == "" {
			t.Errorf("JSON(%q) = %d, %q, want the offset %d and a reason", text, got, reason, want)
		}
	}
}

func TestJSONNamesTheWholeCharacter(t *testing.T) {
	if _, reason := JSON(`{“a”}`); !strings.Contains(reason, "'“'") {
		t.Errorf("the reason for a curly quote is %q, want it to show the quote", reason)
	}
}

func TestJSONAcceptsAmbiguousValues(t *testing.T) {
	for _, text := range []string{`{"a":1,"a":2}`, `"\ud800"`, "\"\xff\""} {
		if _, reason := JSON(text); reason != "" {
			t.Errorf("JSON(%q) returned the reason %q, want none", text, reason)
		}
	}
}
