package ops

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTransientErrorsAreRetried(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	final := errors.New("final")
	calls := 0
	fails := func(errs ...error) func() error {
		calls = 0
		return func() error {
			calls++
			return errs[min(calls, len(errs))-1]
		}
	}

	err := Retry(ctx, Transient, fails(ErrConnLost, ErrConnLost, nil))
	assert.NoError(t, err, "Retry error after two transient failures")
	assert.Equal(t, 3, calls, "Retry: number of calls")

	err = Retry(ctx, Transient, fails(ErrConnLost, final, nil))
	assert.ErrorIs(t, err, final, "Retry error after a permanent failure")
	assert.Equal(t, 2, calls, "Retry: number of calls")

	err = Retry(ctx, Transient, fails(ErrOutcomeUnknown, nil))
	assert.ErrorIs(t, err, ErrOutcomeUnknown, "Retry, a write of unknown outcome")
	assert.Equal(t, 1, calls, "Retry, a write of unknown outcome: number of calls")

	cancel()
	err = Retry(ctx, Transient, fails(ErrConnLost, nil))
	assert.ErrorIs(t, err, ErrConnLost, "Retry with a cancelled context")
	assert.Equal(t, 1, calls, "Retry with a cancelled context: number of calls")
}
