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

// NotWritten reports a file system error under the name that the user gave. It leaves EPIPE as it is.
func NotWritten(name string, err error) error {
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

// Temporary returns an unlinked temporary file, which disappears when it is closed.
func Temporary() (*os.File, error) {
	f, err := os.CreateTemp("", "zooctl.*") // mode 0600: values may be secrets
	if err == nil {
		_ = os.Remove(f.Name()) // on Windows it stays until the system cleans up
	}
	return f, err
}
