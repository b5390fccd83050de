package ops

import (
	"context"
	"errors"
	"testing"
)

func TestRetryGoesOnWhileTheErrorMayPass(t *testing.T) {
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
	if err := Retry(ctx, Transient, fails(ErrConnLost, ErrConnLost, nil)); err != nil || calls != 3 {
		t.Errorf("%v after %d calls", err, calls)
	}
	if err := Retry(ctx, Transient, fails(ErrConnLost, final, nil)); !errors.Is(err, final) || calls != 2 {
		t.Errorf("%v after %d calls", err, calls)
	}
	if err := Retry(ctx, Transient, fails(ErrOutcomeUnknown, nil)); !errors.Is(err, ErrOutcomeUnknown) || calls != 1 {
		t.Errorf("a write of unknown outcome: %v after %d calls", err, calls)
	}
	cancel()
	if err := Retry(ctx, Transient, fails(ErrConnLost, nil)); !errors.Is(err, ErrConnLost) || calls != 1 {
		t.Errorf("%v after %d calls, the last one after the end", err, calls)
	}
}
