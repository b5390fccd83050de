package queue

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

// ErrOutcomeUnknown means that a write may have been applied. If several concurrent calls fail, the caller must see
// that error rather than any other.
func TestForEachConcurrentlyPrefersErrOutcomeUnknownToOtherErrors(t *testing.T) {
	// Make one more call than the concurrency limit allows, so that the last call starts only after another has failed.
	results := make([]error, maxInFlight+1)
	for i := range results {
		results[i] = ops.ErrSessionExpired
	}
	results[maxInFlight] = ops.ErrOutcomeUnknown
	err := forEachConcurrently(results, func(_ int, result *error) error { return *result })
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "forEachConcurrently")
}
