package ops

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPacerAllowsOnlyOneChunkAfterIdleTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPacer(Pace{Rate: 100})
		require.NoError(t, p.wait(t.Context(), p.chunkSize()), "first wait")
		time.Sleep(time.Hour)

		began := time.Now()
		for range 11 {
			require.NoError(t, p.wait(t.Context(), p.chunkSize()), "wait")
		}
		assert.InDelta(t, 1, time.Since(began).Seconds(), 0.001, "seconds for 110 znodes at 100 per second")
	})
}

func TestPacerWaitsUntilDeadlineAndReturnsItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 300 * time.Millisecond
		ctx, cancel := context.WithTimeoutCause(t.Context(), timeout, assert.AnError)
		defer cancel()

		p, began := newPacer(Pace{Rate: 1}), time.Now()
		require.NoError(t, p.wait(ctx, 1), "first wait")
		assert.ErrorIs(t, p.wait(ctx, 1), assert.AnError, "wait past the deadline")
		assert.Equal(t, timeout, time.Since(began), "time until the error")
	})
}
