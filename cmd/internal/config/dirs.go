package config

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

// FileError reports an invalid configuration or state file.
type FileError struct {
	File string
	Err  error
}

func (e *FileError) Error() string { return e.File + ": " + e.Err.Error() }

// Unwrap returns the underlying error.
func (e *FileError) Unwrap() error { return e.Err }

// Dirs holds zooctl's configuration and state directories. They need not exist.
type Dirs struct {
	Config string // holds config.yaml
	State  string // holds the current [Choice]
}

// Find returns the zooctl directories under $XDG_CONFIG_HOME and $XDG_STATE_HOME. Following the XDG Base
// Directory Specification, these default to $HOME/.config and $HOME/.local/state, and relative paths are
// ignored. On Windows the defaults are %AppData% and %LocalAppData%.
//
// A directory is "" if the environment does not determine it. Writes then fail, and reads other than
// [Dirs.Context] find nothing.
func Find(getenv func(string) string) Dirs {
	return Dirs{Config: userdir.Config(getenv), State: userdir.State(getenv)}
}

// ContextFile returns the path of config.yaml.
func (d Dirs) ContextFile() string {
	if d.Config == "" {
		return filepath.Join("$HOME", ".config", "zooctl", contextFile)
	}
	return filepath.Join(d.Config, contextFile)
}

// errNoHome means that there is no directory to write to.
var errNoHome = errors.New("cannot determine the home directory: set HOME")

// readOptionalFile returns the content of a file, or nil if it does not exist. Files over 1 MiB are rejected.
func readOptionalFile(dir, name string) ([]byte, error) {
	const limit = 1 << 20
	if dir == "" {
		return nil, nil
	}

	file := filepath.Join(dir, name)
	text, err := plaintext.ReadFile(file, limit)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) { // ENOTDIR occurs with HOME=/dev/null
		return nil, nil
	}
	if errors.Is(err, plaintext.ErrTooLarge) {
		return nil, &FileError{file, err}
	}
	return text, err
}

// writeFileAtomically creates or replaces a file, and creates its directory.
func writeFileAtomically(dir, name string, content []byte) error {
	if dir == "" {
		return errNoHome
	}
	defer userdir.ReturnToSudoUser(filepath.Join(dir, name))()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, name), content)
}
