package config

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/ops/plaintext"
)

// FileError means that a file of this package cannot be understood.
type FileError struct {
	File string
	Err  error
}

func (e *FileError) Error() string { return e.File + ": " + e.Err.Error() }

// Unwrap returns what is wrong with the file.
func (e *FileError) Unwrap() error { return e.Err }

// Dirs says where the files are. They need not exist.
type Dirs struct {
	Config string // holds config.yaml
	State  string // holds current
}

// Find returns the directories that the environment names: zooctl under
// $XDG_CONFIG_HOME and under $XDG_STATE_HOME. The XDG Base Directory
// Specification gives their defaults ("$HOME/.config", "$HOME/.local/state")
// and says that "all paths set in these environment variables must be
// absolute", others are to be ignored. On Windows the defaults are %AppData%
// and %LocalAppData%. A directory is "" if no variable gives it: reading finds
// nothing there, and writing is an error.
func Find(getenv func(string) string) Dirs {
	return Dirs{Config: userdir.Config(getenv), State: userdir.State(getenv)}
}

// ContextFile returns the name of the file of contexts.
func (d Dirs) ContextFile() string {
	if d.Config == "" {
		return filepath.Join("$HOME", ".config", "zooctl", contextFile)
	}
	return filepath.Join(d.Config, contextFile)
}

// errNoHome means that there is no directory to write to.
var errNoHome = errors.New("no home directory is known: set HOME")

// read returns the content of a file, nil if there is none. A file larger
// than a person would write is refused before it is read.
func read(dir, name string) ([]byte, error) {
	const limit = 1 << 20
	if dir == "" {
		return nil, nil
	}
	file := filepath.Join(dir, name)
	text, err := plaintext.ReadFile(file, limit)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) { // HOME=/dev/null
		return nil, nil
	}
	if errors.Is(err, plaintext.ErrTooLarge) {
		return nil, &FileError{file, err}
	}
	return text, err
}

// write creates or replaces a file, and creates its directory.
func write(dir, name string, content []byte) error {
	if dir == "" {
		return errNoHome
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, name), content)
}
