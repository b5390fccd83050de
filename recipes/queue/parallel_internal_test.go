package queue

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

func TestForEachConcurrentlyReturnsErrOutcomeUnknownEvenIfAnotherCallFailedFirst(t *testing.T) {
	// The last call starts only after one of the others has returned its error.
	results := make([]error, maxInFlight+1)
	for i := range results {
		results[i] = ops.ErrSessionExpired
	}
	results[maxInFlight] = ops.ErrOutcomeUnknown
	err := forEachConcurrently(results, func(_ int, result *error) error { return *result })
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "forEachConcurrently")
}
