package zpath

import (
	"strings"
	"testing"
)

func TestOutermostRemovesNestedAndDuplicatePaths(t *testing.T) {
	for paths, want := range map[string]string{
		"":                   "",
		"/b /a /b":           "/a /b",
		"/a/b/c /a-b /a /ab": "/a /a-b /ab",
		"/a / /b/c":          "/",
	} {
		if got := strings.Join(Outermost(strings.Fields(paths)), " "); got != want {
			t.Errorf("Outermost(%q) = %q, want %q", paths, got, want)
		}
	}
}
