package work

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDependenciesFromFlagDoNotCountAsJSONInput(t *testing.T) {
	t.Parallel()
	var s submission
	s.After = []string{strings.Repeat("x", maxJSONBytes/1000)}
	list, err := s.readJSONTasks(strings.NewReader(strings.Repeat("{}\n", 1001) + `{"after":["own"]}`))
	require.NoError(t, err, "reading 3 kB of tasks")
	assert.Equal(t, len(s.After[0]), len(list[0].After[0]), "length of the dependency from the flag")
	assert.Equal(t, []string{"own"}, list[1001].After, "dependencies from the input")
}
