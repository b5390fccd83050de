package holding

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/recipes/hold"
)

// LockFilePrefix begins the name of each lock file that package hold creates.
const LockFilePrefix = "zooctl-hold-"

// maxLockFileSize is the size in bytes above which a file is assumed not to be a lock file.
const maxLockFileSize = 1 << 20

// Owner identifies a lock and the script for which 'lock hold' holds it. It is used to warn a script that is
// waiting for its own lock. The owner is recorded in the local lock file, because with --id the lock's znode
// does not contain the script's PID.
type Owner struct {
	PID           int
	Servers, Path string
}

func (o Owner) lockFileLine() []byte {
	return fmt.Appendf(nil, "\nowner %d %q %q\n", o.PID, o.Servers, o.Path)
}

// Record appends o to a lock file. It must be called before the script learns the file's name: 'lock release'
// appends its request to the same file, and that request must be the last line.
func (o Owner) Record(file string) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(o.lockFileLine())
	return errors.Join(err, f.Close())
}

// HoldsLock reports whether a lock file in dir shows that the script holds the lock already.
func (o Owner) HoldsLock(dir string) bool {
	entries, _ := os.ReadDir(dir) // the result is only used for a warning
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		if !strings.HasPrefix(entry.Name(), LockFilePrefix) {
			return false
		}
		if info, err := entry.Info(); err != nil || !info.Mode().IsRegular() || info.Size() > maxLockFileSize {
			return false
		}
		file := filepath.Join(dir, entry.Name())
		data, err := os.ReadFile(file)
		return err == nil && bytes.Contains(data, o.lockFileLine()) && hold.Check(file) == nil
	})
}
