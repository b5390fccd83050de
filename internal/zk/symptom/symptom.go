// Package symptom marks the error of a failed health check with what the check has observed, so that reports
// can name the likely causes. A mark does not change the error's message, which scripts may match.
package symptom

import "errors"

// The symptoms. Test for them with [errors.Is].
var (
	// ErrSlow means that the server reported a serving role, but did not open a session and commit a write in time.
	ErrSlow = errors.New("the server is slow")
	// ErrHangsUp means that the server closed new connections without an answer, as it does for a host that has
	// reached maxClientCnxns.
	ErrHangsUp = errors.New("the server closes new connections")
)

// Mark returns an error that has err's message, and matches both err and symptom.
func Mark(err, symptom error) error { return markedError{err, symptom} }

type markedError struct{ cause, symptom error }

func (e markedError) Error() string        { return e.cause.Error() }
func (e markedError) Is(target error) bool { return errors.Is(e.symptom, target) }
func (e markedError) Unwrap() error        { return e.cause }
