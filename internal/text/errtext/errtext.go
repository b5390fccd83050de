// Package errtext replaces an error's message while preserving its identity for errors.Is, and therefore its
// exit code.
package errtext

import "fmt"

// New returns an error with the formatted message that matches kind in errors.Is.
func New(kind error, format string, args ...any) error {
	return &rewordedError{fmt.Sprintf(format, args...), kind}
}

type rewordedError struct {
	text string
	kind error
}

func (e *rewordedError) Error() string { return e.text }
func (e *rewordedError) Unwrap() error { return e.kind }
