package ops

import (
	"errors"
	"slices"
	"strings"
)

// Failures lists the znodes for which a bulk operation failed. It succeeded for all other znodes.
type Failures []*Error

func (f Failures) Error() string {
	lines := make([]string, len(f))
	for i, e := range f {
		lines[i] = e.Error()
	}
	return strings.Join(lines, "\n")
}

// Unwrap returns each failure.
func (f Failures) Unwrap() []error {
	all := make([]error, len(f))
	for i, e := range f {
		all[i] = e
	}
	return all
}

// Add appends err to f and returns nil if err is specific to one znode, such as [ErrNoNode] or [ErrNoAuth].
// It returns any other error unchanged.
func (f *Failures) Add(err error) error {
	rejection, ok := errors.AsType[*Error](err)
	if !ok || !isZnodeError(rejection.Err) {
		return err
	}
	*f = append(*f, rejection)
	return nil
}

// AddAll is [Failures.Add] for an error that may itself be Failures.
func (f *Failures) AddAll(err error) error {
	if more, ok := errors.AsType[Failures](err); ok {
		*f = append(*f, more...)
		return nil
	}
	return f.Add(err)
}

// without returns the failures whose reason is not err.
func (f Failures) without(err error) Failures {
	return slices.DeleteFunc(slices.Clone(f), func(e *Error) bool { return errors.Is(e, err) })
}

// OrNil returns f as an error, or nil if f is empty.
func (f Failures) OrNil() error {
	if len(f) == 0 {
		return nil
	}
	return f
}
