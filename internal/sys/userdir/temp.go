package userdir

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// CreateTemp is like [os.CreateTemp], but falls back to other directories if the temporary directory is
// unusable, as in a hardened service. The file's name is absolute and contains no PATH list separator. If all
// directories fail, the error is the temporary directory's.
func CreateTemp(pattern string) (*os.File, error) {
	var first error
	state := State(os.Getenv)
	for _, dir := range []string{os.TempDir(), os.Getenv("XDG_RUNTIME_DIR"), "/dev/shm", state} {
		if dir == "" {
			continue
		}
		if dir == state {
			_ = os.MkdirAll(dir, 0o700) // if this fails, so does createIn
		}

		f, err := createIn(dir, pattern)
		if err == nil {
			return f, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// TempError explains a failure to create or write a temporary file, as an error that matches kind. Other
// errors, such as a failure to read the file's source, are returned unchanged.
func TempError(kind, err error) error {
	bad, ok := errors.AsType[*os.PathError](err)
	if !ok || bad.Op == "read" {
		return err
	}

	dir, variable := bad.Path, "TMPDIR"
	if dir != os.TempDir() { // MkdirTemp reports a missing parent under the parent's name
		dir = filepath.Dir(dir)
	}
	if runtime.GOOS == "windows" {
		variable = "TMP"
	}
	return errtext.New(kind, "cannot write a temporary file in %s: %v; set %s to a writable directory with free space", dir, bad.Err, variable)
}

func createIn(dir, pattern string) (*os.File, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if strings.ContainsRune(dir, filepath.ListSeparator) {
		return nil, &os.PathError{Op: "open", Path: dir, Err: os.ErrInvalid}
	}

	f, err := os.CreateTemp(dir, pattern)
	if err != nil {
		return nil, err
	}

	if _, err = f.WriteAt([]byte{0}, 0); err == nil { // creating an empty file succeeds even on a full disk
		err = f.Truncate(0)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return f, nil
}
