//go:build race

package scripttest

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

// background is a line of a script that continues while the next one runs.
var background = regexp.MustCompile(`(?m)^[^#\n]*&(\w+&)?$`)

// chosen leaves out scripts that run one command after the other: the race detector makes each of their
// thousand processes three times as slow, and the packages behind them have tests of their own.
func chosen(t *testing.T, scripts []string) []string {
	t.Helper()
	return slices.DeleteFunc(slices.Clone(scripts), func(name string) bool {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return !background.Match(text)
	})
}
