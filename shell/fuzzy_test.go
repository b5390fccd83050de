package shell

import (
	"slices"
	"testing"
)

func TestFuzzyMatchesSubsequencesIgnoringCase(t *testing.T) {
	names := []string{"broker", "Config", "consumer-offsets", "offsets", "ünï"}
	for _, k := range []struct {
		text string
		n    int
		want []string
	}{
		{"", 9, nil},
		{"offs", 9, []string{"consumer-offsets", "offsets"}},
		{"offs", 1, []string{"consumer-offsets"}},
		{"cfg", 9, []string{"Config"}},
		{"ÜÏ", 9, []string{"ünï"}},
		{"sets", 1, []string{"consumer-offsets"}},
		{"oe", 9, []string{"broker", "consumer-offsets", "offsets"}},
		{"on", 9, []string{"Config", "consumer-offsets"}},
		{"\xff", 9, []string{}},
	} {
		if got := Fuzzy(names, k.text, k.n); !slices.Equal(got, k.want) {
			t.Errorf("Fuzzy(%q, %d) = %q, want %q", k.text, k.n, got, k.want)
		}
	}
}
