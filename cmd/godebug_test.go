package cmd

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

// 'go install …@version' reads GODEBUG defaults only from the main package.
func TestMainPackageRepeatsTheGodebugSettings(t *testing.T) {
	t.Parallel()
	settings := func(file, directive string) (found []string) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`(?m)^`+directive+` (.*)`).FindAllSubmatch(text, -1) {
			found = append(found, string(m[1]))
		}
		return found
	}
	if got, want := settings("zooctl/main.go", "//go:debug"), settings("../go.mod", "godebug"); !slices.Equal(got, want) {
		t.Errorf("main.go has the settings %q, but go.mod has %q", got, want)
	}
}
