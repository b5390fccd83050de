package cli

import (
	"context"
	"errors"
	"testing"

	"github.com/zooctl/zooctl/ops"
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
		if got := TrimPath(c.err, "/l"); got.Error() != c.want || !errors.Is(got, c.err) {
			t.Errorf("%q becomes %q", c.err, got)
		}
	}
}
