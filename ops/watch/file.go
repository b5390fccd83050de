package watch

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"

	"github.com/gofrs/flock"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// Errors of OpenFile.
var (
	ErrInUse   = errors.New("another watch uses this state file")
	ErrBadFile = errors.New("not a watch state file")
)

// File stores the State of a Watcher between runs. Only one process at a time can use it. It is replaced
// atomically.
type File struct {
	name string
	lock *flock.Flock
}

// OpenFile opens a file, which may not exist yet, and returns the State in it, or nil. It fails with
// [ErrInUse] if another process uses it.
func OpenFile(name string) (*File, *State, error) {
	f := &File{name: name}
	if err := f.acquireLock(); err != nil {
		return nil, nil, err
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil, nil
	}
	var s State
	if err == nil {
		if err = json.Unmarshal(text, &s); err != nil || s.Zxid <= 0 {
			err = fmt.Errorf("%s: %w", name, ErrBadFile)
		}
	}
	if err != nil {
		f.Close()
		return nil, nil, err
	}
	return f, &s, nil
}

// acquireLock locks a separate lock file, because every Save replaces the state file.
func (f *File) acquireLock() error {
	for {
		f.lock = flock.New(f.name+".lock", flock.SetPermissions(0o600))
		ok, err := f.lock.TryLock()
		if err != nil {
			return err
		}
		if !ok {
			return fmt.Errorf("%s: %w", f.name, ErrInUse)
		}
		mine, err1 := f.lock.Stat()
		there, err2 := os.Stat(f.lock.Path())
		if err1 == nil && err2 == nil && os.SameFile(mine, there) {
			return nil
		}
		_ = f.lock.Close() // the previous owner just deleted the file that we locked; retry
	}
}

// Save writes s.
func (f *File) Save(s *State) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return atomicfile.WriteNoFollow(f.name, append(text, '\n'))
}

// Close releases the file for other processes.
func (f *File) Close() {
	err := os.Remove(f.lock.Path())
	_ = f.lock.Close()
	if err != nil && runtime.GOOS == "windows" { // Windows cannot delete an open file, so this retry cannot remove the next owner's lock
		_ = os.Remove(f.lock.Path())
	}
}
