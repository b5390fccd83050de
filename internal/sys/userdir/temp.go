package userdir

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// CreateTemp is [os.CreateTemp] in the first folder that takes a file: the temporary one, which a hardened service
// has read-only, or else another of the user's. The name is absolute, and can stand in a list like PATH. The error is
// that of the temporary folder.
func CreateTemp(pattern string) (*os.File, error) {
	var first error
	state := State(os.Getenv)
	for _, dir := range []string{os.TempDir(), os.Getenv("XDG_RUNTIME_DIR"), "/dev/shm", state} {
		if dir == "" {
			continue
		}
		if dir == state {
			_ = os.MkdirAll(dir, 0o700) // the next call reports a failure
		}
		f, err := createIn(dir, pattern)
		if err == nil {
			return f, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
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
	if _, err = f.WriteAt([]byte{0}, 0); err == nil { // a full disk still takes an empty file
		err = f.Truncate(0)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return f, nil
}
