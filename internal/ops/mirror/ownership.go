package mirror

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// isLostAndFound reports whether name is the directory that mkfs creates at the root of a new volume.
func isLostAndFound(name string, isDir bool) bool { return isDir && name == "lost+found" }

// isMirrorOf reports whether dir is a mirror of the subtree at top. It returns false for an empty directory,
// and fails with ErrForeign for a directory with any other content.
func isMirrorOf(top string, dir *os.Root) (bool, error) {
	owner, err := dir.ReadFile(folder.Owner)
	if err == nil && string(owner) == top+"\n" {
		return true, nil
	}

	// The owner file is empty if a mirror was killed between creating it and writing to it.
	halfClaimed := err == nil && len(owner) == 0
	entries, err := fs.ReadDir(dir.FS(), ".")
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return isLostAndFound(e.Name(), e.IsDir()) })
	if err == nil && len(entries) > 0 && (!halfClaimed || len(entries) > 1) {
		err = fmt.Errorf("%s: %w", dir.Name(), ErrForeign)
	}
	return false, err
}

// checkExists enforces MustExist. If the directory also has unrelated content, it returns ErrForeign, the
// more serious error.
func (o Options) checkExists(w *watch.Watcher, top, dir string) error {
	if _, exists := w.Get(top); exists || !o.MustExist {
		return nil
	}

	if root, err := os.OpenRoot(dir); err == nil { // skip the check if the directory cannot be opened
		defer func() { _ = root.Close() }() // nothing was written, so the error is irrelevant
		if _, err := isMirrorOf(top, root); errors.Is(err, ErrForeign) {
			return err
		}
	}

	if w.IsDenied(top) {
		return &ops.Error{Op: "mirror", Path: top, Err: ops.ErrNoAuth}
	}
	return &ops.Error{Op: "mirror", Path: top, Err: ops.ErrNoNode}
}

// fileName returns the file name for a znode, relative to the mirror directory.
func (m *Mirror) fileName(znode string) string {
	return folder.Name(strings.TrimPrefix(znode, m.rootZnode))
}

// isLeaf reports whether a znode is stored as a file rather than a directory.
func (m *Mirror) isLeaf(z watch.Znode) bool { return z.Path != m.rootZnode && z.Stat.NumChildren == 0 }

// mayOverwrite reports whether the mirror may replace or delete a file or directory that corresponds to a
// znode.
func (m *Mirror) mayOverwrite(name string) bool { return m.adoptExisting || m.mayDeleteExtra(name) }

// mayDeleteExtra reports whether a file or directory without a corresponding znode may be deleted.
func (m *Mirror) mayDeleteExtra(name string) bool { return m.opts.DeleteExtra || m.written.has(name) }
