package recipes_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/recipes"
)

func TestDeprecatedCallbackOptionReceivesSemaphoreWarnings(t *testing.T) {
	t.Parallel()
	server := startEnsemble(t)
	var warnings string
	opts := recipes.LockOptions{Tell: func(line string) { warnings += line }}
	for _, permits := range []int{2, 3} {
		_, err := recipes.AcquirePermit(t.Context(), dial(t, server), "/s", permits, opts)
		require.NoError(t, err, "AcquirePermit")
	}
	assert.Contains(t, warnings, "was 2 and is 3 now", "warnings passed to Tell")
}
