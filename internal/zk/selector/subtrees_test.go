package selector

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// If the user passes a list such as "--ignore /a,/b", the warning must suggest a separate --ignore flag for each path.
func TestListOfPathsInOneIgnoreFlagCausesWarning(t *testing.T) {
	for text, isList := range map[string]bool{
		"/app/a,/app/b": true, "/app/a /app/b": true, "/app/{a,b}": true, "/app/a|/app/b": true, "/app/a,b": false, "/app/{a}": false,
	} {
		var got string
		tally := New(func(warning string) { got += warning })
		tally.AddSubtrees("--ignore", text, "no znode")
		tally.NameMisses()
		assert.Contains(t, got, text, "warning about an unmatched pattern")
		assert.Equal(t, isList, strings.Contains(got, "its own --ignore"), "whether %q suggests separate flags", got)
	}
}
