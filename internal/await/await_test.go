package await

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
)

// ForEach must succeed if every call has succeeded, even if the context was cancelled meanwhile. Otherwise a late
// timeout would make completed writes look like failures.
func TestForEachSucceedsIfContextIsCancelledDuringLastCall(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := ForEach(ctx, 1, func(context.Context, int) error {
		cancel()
		return nil
	})
	assert.NoError(t, err, "ForEach that is cancelled during its last call")
}

func TestForEachSkipsCallsAndFailsIfContextIsAlreadyCancelled(t *testing.T) {
	cause := errors.New("timed out")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	err := ForEach(ctx, 3, func(_ context.Context, i int) error {
		t.Errorf("call %d ran after the cancellation", i)
		return nil
	})
	assert.ErrorIs(t, err, cause, "ForEach with a cancelled context")
}
