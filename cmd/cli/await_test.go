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

func TestTrimPathCutsOnlyTheOperation(t *testing.T) {
	for text, want := range map[string]string{
		"lock /l: it is held":                 "it is held",
		"cannot record the run of /l: denied": "cannot record the run of /l: denied",
		"lock /other: waits for /l: in vain":  "lock /other: waits for /l: in vain",
	} {
		if got := TrimPath(errors.New(text), "/l").Error(); got != want {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
