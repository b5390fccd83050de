package failure

import (
	"context"
	"errors"
)

// WithTimeoutCause returns an error with err's message that also matches [ErrTimedOut], if --timeout has ended
// ctx. Otherwise it returns err. A connection error describes the step that was pending, so without this the exit
// code would depend on how far the handshake had got when the timeout expired.
func WithTimeoutCause(ctx context.Context, err error) error {
	if err == nil || !errors.Is(context.Cause(ctx), ErrTimedOut) {
		return err
	}
	return timedOutError{err}
}

type timedOutError struct{ error }

func (e timedOutError) Unwrap() error      { return e.error }
func (timedOutError) Is(target error) bool { return target == ErrTimedOut }
