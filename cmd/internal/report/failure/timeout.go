package failure

import (
	"context"
	"errors"
)

// WithTimeoutCause wraps err so that it also matches [ErrTimedOut] if --timeout has cancelled ctx. Otherwise it
// returns err unchanged. The message stays the same in both cases.
//
// Each step of opening a connection fails with a different error. Wrapping the error gives every timeout the
// same exit code, whichever step it interrupted.
func WithTimeoutCause(ctx context.Context, err error) error {
	if err == nil || !errors.Is(context.Cause(ctx), ErrTimedOut) {
		return err
	}
	return timedOutError{err}
}

type timedOutError struct{ error }

func (e timedOutError) Unwrap() error      { return e.error }
func (timedOutError) Is(target error) bool { return target == ErrTimedOut }
