package watch

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"

	"github.com/gofrs/flock"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// Errors returned by [OpenFile].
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

// OpenFile locks a state file and returns the saved State, which is nil if the file does not exist yet. It
// fails with [ErrInUse] if another process has the file locked.
func OpenFile(name string) (*File, *State, error) {
	f := &File{name: name}
	if err := f.acquireLock(); err != nil {
		return nil, nil, err
	}
	s, err := readState(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.Close()
		return nil, nil, err
	}
	return f, s, nil
}

// maxStateSize limits the size of a state file. It has room for millions of znodes.
const maxStateSize = 1 << 30

// readState decodes a state file as a stream, so that an unrelated file is rejected at its first bytes.
func readState(name string) (*State, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Size() > maxStateSize {
		return nil, fmt.Errorf("%s: %w: it has more than %d bytes", name, ErrBadFile, maxStateSize)
	}

	var s State
	dec := json.NewDecoder(io.LimitReader(file, maxStateSize))
	if err = dec.Decode(&s); err == nil && s.Zxid > 0 {
		if _, err = dec.Token(); errors.Is(err, io.EOF) {
			return &s, nil
		}
	}

	if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
		return nil, err
	}
	return nil, fmt.Errorf("%s: %w", name, ErrBadFile)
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

// Save atomically replaces the file's content with s.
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

	// Windows cannot delete an open file, so retry after Close. For the same reason, the retry cannot delete the lock
	// file of the next owner.
	if err != nil && runtime.GOOS == "windows" {
		_ = os.Remove(f.lock.Path())
	}
}
