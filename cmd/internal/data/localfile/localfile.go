// Package localfile provides helpers for commands that write local files.
package localfile

import (
	"errors"
	"io/fs"
	"os"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/pipe"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// WriteError converts a file system error to a [failure.ErrNotWritten] error that mentions name, the file
// name that the user gave. A broken pipe and all other errors are returned unchanged.
func WriteError(name string, err error) error {
	var reason string
	if pipe.IsBroken(err) {
		return err
	}

	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		reason = bad.Err.Error()
	} else if bad, ok := errors.AsType[*os.LinkError](err); ok {
		reason = bad.Err.Error()
	} else {
		return err
	}
	return errtext.New(failure.ErrNotWritten, "%s was not written: %s", name, reason)
}

// TempError is like [WriteError] for a temporary file. It names the directory and explains how to choose
// another one.
func TempError(err error) error { return userdir.TempError(failure.ErrNotWritten, err) }

// CreateTemp returns a temporary file that disappears when it is closed or the process exits.
func CreateTemp() (*os.File, error) {
	f, err := userdir.CreateUnlinked()
	return f, TempError(err)
}
