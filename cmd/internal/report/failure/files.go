package failure

import (
	"errors"
	"io/fs"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// ErrNoFile is the failure to read a file.
var ErrNoFile = errors.New("no such file")

// FileError returns err as a failure to read the file that a flag names.
func FileError(flag, name string, err error) error {
	if _, ok := errors.AsType[*fs.PathError](err); !ok {
		return err
	}
	return errtext.New(ErrNoFile, "--%s %s: %s", flag, name, ReasonOf(err))
}

// InputFileError returns err as a failure to read the file that an argument names.
func InputFileError(name string, err error) error {
	return errtext.New(ErrNoFile, "%s: %s", name, ReasonOf(err))
}

// WriteError returns err as a failure to write the file that a flag names.
func WriteError(flag, name string, err error) error {
	if _, ok := errors.AsType[*fs.PathError](err); !ok {
		return err
	}
	return errtext.New(ErrNotWritten, "--%s %s: %s", flag, name, ReasonOf(err))
}

// Unreadable returns err as a failure to read a file that the message names already.
func Unreadable(err error) error {
	if _, ok := errors.AsType[*fs.PathError](err); !ok {
		return err
	}
	return errtext.New(ErrNoFile, "%s", ReasonOf(err))
}

// ReasonOf returns the system's reason for a file error without the file's name, which the message
// has already.
func ReasonOf(err error) string {
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		return bad.Err.Error()
	}
	return err.Error()
}
