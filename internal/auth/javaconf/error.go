package javaconf

import (
	"errors"
	"fmt"
	"strconv"
)

// Error describes why a setting or file was rejected.
type Error struct {
	File   string // file name, or the environment variable that contains the flag
	Line   int    // 0 if no line is at fault
	Reason string
	Err    error // read error; nil if the content is invalid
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

// Unwrap returns the read error, if any.
func (e *Error) Unwrap() error { return e.Err }

func errorAt(line int, format string, args ...any) error {
	return &Error{Line: line, Reason: fmt.Sprintf(format, args...)}
}

// withFileName adds the file name to err if it is an [*Error] without one.
func withFileName(file string, err error) error {
	if bad, ok := errors.AsType[*Error](err); ok && bad.File == "" {
		bad.File = file
	}
	return err
}
