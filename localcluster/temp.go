package localcluster

import (
	"errors"
	"os"
	"strings"

	"github.com/gofrs/flock"

	"github.com/zooctl/zooctl/internal/sys/dirfiles"
	"github.com/zooctl/zooctl/internal/sys/userdir"
)

// tempPrefix is the name prefix of this package's temporary directories.
const tempPrefix = "zooctl-"

// TempDir creates a temporary directory whose name starts with "zooctl-" followed by name, and returns a
// function that removes it. If this process is killed first, the user's next call to TempDir removes it.
func TempDir(name string) (dir string, remove func() error, err error) {
	dir, lock, err := createLockedTempDir(name)
	if err != nil {
		return "", nil, err
	}
	return dir, func() error { return removeLocked(dir, lock) }, nil
}

// createLockedTempDir creates a temporary directory and takes the lock that marks it as in use.
func createLockedTempDir(name string) (string, *flock.Flock, error) {
	removeAbandonedTempDirs()

	for {
		dir, err := os.MkdirTemp("", tempPrefix+name)
		if err != nil {
			return "", nil, userdir.TempError(ErrNoFolder, err)
		}
		lock, err := lockDir(dir)
		if errors.Is(err, errClusterLocked) { // removeAbandonedTempDirs in another process is deleting the directory
			continue
		}
		if err == nil {
			err = makePrivate(dir)
		}
		return dir, lock, err
	}
}

// removeAbandonedTempDirs removes temporary directories left by killed processes. It ignores errors.
func removeAbandonedTempDirs() {
	// The error is ignored, because the caller's MkdirTemp also fails if the directory is unusable.
	found, _ := dirfiles.Match(os.TempDir(), tempPrefix+"*")
	for _, dir := range found {
		suffix := dir[strings.LastIndexByte(dir, '-')+1:]
		info, err := os.Lstat(dir)
		if err != nil || !info.IsDir() || strings.Trim(suffix, "0123456789") != "" {
			continue
		}
		if uid, known := userdir.Owner(info); known && uid != os.Getuid() {
			continue
		}
		if _, err := os.Lstat(lockFile(dir)); err != nil {
			continue // still being created, or not ours
		}

		if lock, err := lockDir(dir); err == nil {
			_ = removeLocked(dir, lock)
		}
	}
}
