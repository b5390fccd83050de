package javaconf

import (
	"errors"
	"fmt"
	"strconv"
)

// Error is the reason why a setting or a file is refused.
type Error struct {
	File   string // or the variable with the flag
	Line   int    // 0 if no line is at fault
	Reason string
	Err    error // why a file cannot be read; nil if its content is at fault
}

func (e *Error) Error() string {
	switch {
	case e.File == "":
		return e.Reason
	case e.Line == 0:
		return e.File + ": " + e.Reason
	}
	return e.File + ":" + strconv.Itoa(e.Line) + ": " + e.Reason
}

// Unwrap returns why a file cannot be read, or nil.
func (e *Error) Unwrap() error { return e.Err }

func errorAt(line int, format string, args ...any) error {
	return &Error{Line: line, Reason: fmt.Sprintf(format, args...)}
}

// inFile names the file in an error that has only a line.
func inFile(file string, err error) error {
	if bad, ok := errors.AsType[*Error](err); ok && bad.File == "" {
		bad.File = file
	}
	return err
}
