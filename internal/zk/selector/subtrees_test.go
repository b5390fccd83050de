package selector

import (
	"strings"
	"testing"
)

func TestListInOnePatternIsExplained(t *testing.T) {
	for text, isList := range map[string]bool{
		"/app/a,/app/b": true, "/app/a /app/b": true, "/app/{a,b}": true, "/app/a|/app/b": true, "/app/a,b": false, "/app/{a}": false,
	} {
		var got string
		tally := New(func(warning string) { got += warning })
		tally.AddSubtrees("--ignore", text, "no znode")
		tally.NameMisses()
		if !strings.Contains(got, text) || strings.Contains(got, "its own --ignore") != isList {
			t.Errorf("%s: %s", text, got)
		}
	}
}
