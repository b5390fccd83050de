// Package localfile provides helpers for commands that write local files.
package localfile

import (
	"errors"
	"io/fs"
	"os"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/pipe"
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

// CreateTemp returns an unlinked temporary file, which disappears when it is closed.
func CreateTemp() (*os.File, error) {
	f, err := os.CreateTemp("", "zooctl.*") // mode 0600: values may be secrets
	if err == nil {
		_ = os.Remove(f.Name()) // fails on Windows, which cannot remove an open file
	}
	return f, err
}
