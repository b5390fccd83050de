package testport

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Listen uses the port pool only if inOwnModule reports that the test binary was built from zooctl's Go module.
func TestModuleDetectionRecognizesZooctlTestBinary(t *testing.T) {
	assert.True(t, inOwnModule(), "inOwnModule() in a test of zooctl")
}

func TestRecentlyReleasedPortIsNotReused(t *testing.T) {
	var pool portPool
	seen := make(map[int]bool)
	for range 5 * blockSize {
		port, err := pool.reserve()
		require.NoError(t, err, "reserve")
		require.False(t, seen[port], "reserve returned port %d again, want an unused port", port)
		seen[port] = true
		pool.release(port)
	}
}
