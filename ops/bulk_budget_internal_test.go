package ops

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRefusedMultiReadHalvesTheLimitOfTheSession(t *testing.T) {
	t.Parallel()
	b := newReadBudget(0)

	b.recordMultiReadRefused(200)
	assert.Equal(t, 100, b.multiReadLimit(), "limit after a refusal of 200 znodes")

	// A larger batch was already in flight.
	b.recordMultiReadRefused(250)
	assert.Equal(t, 100, b.multiReadLimit(), "limit after a late refusal of 250 znodes")

	b.recordMultiReadRefused(1)
	assert.Equal(t, 100, b.multiReadLimit(), "limit after a refusal of a single znode")
}
