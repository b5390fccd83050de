package cli

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	_ "github.com/zooctl/zooctl/internal/testutil/testenv"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// TimeoutCause must replace context.Canceled with the context's cause, and return other errors unchanged.
func TestTimeoutCauseReturnsWhyContextWasCanceled(t *testing.T) {
	timeout := errors.New("the lock did not become free in time")
	ctx, cancel := context.WithCancelCause(t.Context())
	assert.Same(t, recipes.ErrBusy, TimeoutCause(ctx, recipes.ErrBusy), "TimeoutCause before the context is cancelled")
	cancel(timeout)
	assert.Same(t, timeout, TimeoutCause(ctx, context.Canceled), "TimeoutCause after the context is cancelled")
	assert.NoError(t, TimeoutCause(ctx, nil))
}

// TrimPath must remove the "OPERATION PATH:" prefix of an error message only if the prefix names the given path.
func TestTrimPathRemovesRedundantPathFromErrorMessage(t *testing.T) {
	held := errors.New("it is held")
	for _, c := range []struct {
		err  error
		want string
	}{
		{&ops.Error{Op: "lock", Path: "/l", Err: held}, "it is held"},
		{&Failure{Op: "lock run", Path: "/l", Err: held}, "it is held"},
		{&ops.Error{Op: "lock", Path: "/other", Err: errors.New("waits for /l: in vain")}, "lock /other: waits for /l: in vain"},
		{errors.New("cannot record the run of /l: denied"), "cannot record the run of /l: denied"},
		{errors.New("open /l: permission denied"), "open /l: permission denied"},
	} {
		got := TrimPath(c.err, "/l")
		assert.EqualError(t, got, c.want, "TrimPath(%q)", c.err)
		assert.ErrorIs(t, got, c.err, "TrimPath should wrap the original error")
	}
}
