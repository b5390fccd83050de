//go:build race

package scripttest

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

// background matches a script line that starts a background command.
var background = regexp.MustCompile(`(?m)^[^#\n]*&(\w+&)?$`)

// selectScripts returns the scripts to run under the race detector, which are those with background commands.
// Sequential scripts are skipped, because the race detector makes each of their thousand or so processes
// three times slower, and the packages they exercise have their own tests.
func selectScripts(t *testing.T, scripts []string) []string {
	t.Helper()
	return slices.DeleteFunc(slices.Clone(scripts), func(name string) bool {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return !background.Match(text)
	})
}
