package testkind

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDirectiveCommentsAreParsedFromHeaderOfTestScript(t *testing.T) {
	for script, want := range map[string]Markers{
		"# Servers can be stopped.\n-- file --\n# tier: slow\n": {Tier: "fast", Servers: 1},
		"# tier: slow\n": {Tier: "slow", Servers: 1},
		"# tier: timed\n# servers: 3\n# ensemble: exclusive\n": {Tier: "timed", Servers: 3, Exclusive: true},
	} {
		got, err := parseMarkers(script)
		require.NoError(t, err, "parseMarkers(%q)", script)
		assert.Equal(t, want, got, "parseMarkers(%q)", script)
	}
}

func TestMisspelledDirectiveInTestScriptIsRejected(t *testing.T) {
	for _, line := range []string{"# teir: slow", "# tier: slwo", "#tier: slow", "# Tier: slow", "# tier slow", "# tier: slow (why)", "# servers: 2"} {
		_, err := parseMarkers(line)
		assert.ErrorContains(t, err, "unknown marker", "parseMarkers(%q)", line)
	}
}
