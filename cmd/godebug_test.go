package cmd

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The GODEBUG settings in go.mod must be repeated in main.go, because 'go install …@version' reads them only from the
// main package.
func TestGodebugSettingsInMainMatchGoMod(t *testing.T) {
	t.Parallel()
	settings := func(file, directive string) (found []string) {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range regexp.MustCompile(`(?m)^`+directive+` (.*)`).FindAllSubmatch(text, -1) {
			found = append(found, string(m[1]))
		}
		return found
	}
	assert.Equal(t, settings("../go.mod", "godebug"), settings("zooctl/main.go", "//go:debug"), "GODEBUG settings in main.go")
}
