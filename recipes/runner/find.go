package runner

import (
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
)

// Check verifies that the command's executable exists and can be run, so that a caller can fail before it
// acquires a lock. The error wraps ErrNotFound or ErrCannotRun.
func (c Command) Check() error {
	_, err := c.findExecutable()
	return err
}

// findExecutable returns the file to execute. A relative path is relative to Dir, as if the
// caller had changed to that directory.
func (c Command) findExecutable() (string, error) {
	if len(c.Argv) == 0 || c.Argv[0] == "" {
		return "", fmt.Errorf("the command is empty: %w", ErrNotFound)
	}

	name := c.Argv[0]
	if c.Dir != "" && strings.ContainsRune(name, filepath.Separator) && !filepath.IsAbs(name) {
		abs, err := filepath.Abs(filepath.Join(c.Dir, name)) // the command starts in Dir, but LookPath does not
		if err != nil {
			return "", startError(name, err)
		}
		name = abs
	}

	path, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrNotFound) {
		path, err = c.searchCommandPath(name)
	}
	if err != nil && !errors.Is(err, exec.ErrDot) { // like a shell, accept a program found through "." in PATH
		return "", startError(c.Argv[0], err)
	}
	return path, nil
}

// defaultPath is where the C library looks for a program if there is no PATH.
const defaultPath = "/bin:/usr/bin"

// searchCommandPath searches the PATH in the command's environment, which may differ from this process's
// PATH.
func (c Command) searchCommandPath(name string) (string, error) {
	dirs := defaultPath
	for _, v := range (&exec.Cmd{Env: c.Env}).Environ() {
		if value, ok := strings.CutPrefix(v, "PATH="); ok {
			dirs = value
		}
	}

	for _, dir := range filepath.SplitList(dirs) {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil && filepath.IsAbs(path) {
			return path, nil
		}
	}
	return "", exec.ErrNotFound
}

// startError classifies a failure to start a command as ErrNotFound or ErrCannotRun, which correspond to a
// shell's exit codes 127 and 126.
func startError(name string, err error) error {
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", name, notFoundError{})
	}
	reason := err
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		reason = bad.Err
	} else if bad, ok := errors.AsType[*exec.Error](err); ok {
		reason = bad.Err
	}
	return fmt.Errorf("%s: %w: %w", name, ErrCannotRun, reason)
}

// notFoundError wraps ErrNotFound with a shell's wording. The os/exec message mentions $PATH even if the command
// was given as a path.
type notFoundError struct{}

func (notFoundError) Error() string { return "command not found" }
func (notFoundError) Unwrap() error { return ErrNotFound }
