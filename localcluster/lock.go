package localcluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/gofrs/flock"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
)

// errClusterLocked means that another supervisor holds the lock of the cluster.
var errClusterLocked = errors.New("another zooctl process is already running this cluster")

// lockDir creates a cluster directory if necessary and locks it. The kernel releases the lock when the
// process exits, so unlike a PID file it cannot go stale.
func lockDir(dir string) (*flock.Flock, error) {
	for {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoFolder, err)
		}

		l := flock.New(lockFile(dir), flock.SetPermissions(0o600))
		ok, err := l.TryLock()
		switch {
		case errors.Is(err, os.ErrNotExist): // the directory was removed after MkdirAll
			continue
		case err != nil:
			return nil, err
		case !ok:
			return nil, errClusterLocked
		}

		if isCurrentLock(l, dir) {
			return l, nil
		}
		_ = l.Close() // the locked file was removed
	}
}

// isCurrentLock reports whether the file locked by l is still the lock file in dir. The previous lock holder
// or the user may have deleted it, and a lock on a deleted file does not exclude new processes.
func isCurrentLock(l *flock.Flock, dir string) bool {
	mine, err1 := l.Stat()
	there, err2 := os.Stat(lockFile(dir))
	return err1 == nil && err2 == nil && os.SameFile(mine, there)
}

// dataLockTimeout is how long to wait for a previous server, whose supervisor was killed, to exit and release
// the data directory.
const dataLockTimeout = 10 * time.Second

// lockDataDir locks a server's data directory, because two servers writing the same log would corrupt it. It
// waits up to wait for the lock.
func lockDataDir(dir string, wait time.Duration) (*flock.Flock, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	l := flock.New(filepath.Join(dir, "lock"), flock.SetPermissions(0o600))
	ok, err := l.TryLockContext(ctx, 10*time.Millisecond)
	if errors.Is(err, context.DeadlineExceeded) || (err == nil && !ok) {
		return nil, fmt.Errorf("%s is %w", dir, ErrInUse)
	}
	return l, err
}

// removeClusterDir deletes the directory of a cluster. It deletes the lock file last, so that a process that waits
// for the lock finds either all files or none.
func removeClusterDir(dir string) error {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return errors.Join(removeAllButLock(dir), removeAll(dir))
}

// removeLocked is like removeClusterDir for a caller that holds the lock. It also releases the lock.
func removeLocked(dir string, lock *flock.Flock) error {
	if runtime.GOOS != "windows" {
		return errors.Join(removeClusterDir(dir), lock.Close())
	}
	// Windows cannot delete an open file, so the lock is released first. If another process takes the lock in
	// between, the last two steps fail and that process keeps the directory.
	err := errors.Join(removeAllButLock(dir), lock.Close())
	if atomicfile.RetryIfInUse(func() error { return os.Remove(lockFile(dir)) }) == nil {
		_ = atomicfile.RetryIfInUse(func() error { return os.Remove(dir) })
	}
	return err
}

func removeAllButLock(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if e.Name() != filepath.Base(lockFile(dir)) {
			err = errors.Join(err, removeAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

func removeAll(path string) error {
	return atomicfile.RetryIfInUse(func() error { return os.RemoveAll(path) })
}
