package cli

import (
	"context"
	"errors"
	"testing"

	"github.com/zooctl/zooctl/recipes"
)

// TestTimeoutCause: an error that the end of the wait has caused is reported as that. Others stay.
func TestTimeoutCause(t *testing.T) {
	timeout := errors.New("the lock did not become free in time")
	ctx, end := context.WithCancelCause(t.Context())
	if err := TimeoutCause(ctx, recipes.ErrBusy); err != recipes.ErrBusy {
		t.Error(err)
	}
	end(timeout)
	if err := TimeoutCause(ctx, context.Canceled); err != timeout {
		t.Error(err)
	}
	if err := TimeoutCause(ctx, nil); err != nil {
		t.Error(err)
	}
}
