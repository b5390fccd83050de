package queue

import (
	"errors"
	"testing"

	"github.com/zooctl/zooctl/ops"
)

func TestAnUnknownOutcomeIsNotHiddenByAnEarlierError(t *testing.T) {
	// The last call starts only after one of the others has returned its error.
	results := make([]error, maxInFlight+1)
	for i := range results {
		results[i] = ops.ErrSessionExpired
	}
	results[maxInFlight] = ops.ErrOutcomeUnknown
	err := forEachConcurrently(results, func(_ int, result *error) error { return *result })
	if !errors.Is(err, ops.ErrOutcomeUnknown) {
		t.Errorf("got %v, want an unknown outcome", err)
	}
}
